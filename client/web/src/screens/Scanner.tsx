import jsQR from "jsqr";
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { Problem } from "../ui/action";
import { Dialog } from "../ui/Dialog";

const SCAN_MS = 250;

export function Scanner({ onCode, onClose }: { onCode: (text: string) => void; onClose: () => void }): VNode {
  const element = useRef<HTMLVideoElement>(null);
  const [problem, setProblem] = useState("");

  useEffect(() => {
    const canvas = document.createElement("canvas");
    const context = canvas.getContext("2d", { willReadFrequently: true });
    const camera = navigator.mediaDevices.getUserMedia({
      video: { facingMode: "environment", width: { ideal: 1280 } },
    });
    camera.then(
      (stream) => element.current && (element.current.srcObject = stream),
      () => setProblem("Wardpost cannot use the camera. Allow it in the browser's settings, or paste your link instead."),
    );
    const timer = setInterval(() => {
      const video = element.current;
      if (!context || !video?.videoWidth) return;
      const width = (canvas.width = video.videoWidth);
      const height = (canvas.height = video.videoHeight);
      context.drawImage(video, 0, 0);
      const code = jsQR(context.getImageData(0, 0, width, height).data, width, height);
      if (code?.data) onCode(code.data);
    }, SCAN_MS);
    return () => {
      clearInterval(timer);
      camera.then(
        (stream) => stream.getTracks().forEach((track) => track.stop()),
        () => undefined,
      );
    };
  }, []);

  return (
    <Dialog title="Point the camera at your QR code" onClose={onClose}>
      {problem ? <Problem text={problem} /> : <video ref={element} autoplay muted playsinline aria-hidden="true" />}
    </Dialog>
  );
}
