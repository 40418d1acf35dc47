// Photos are drawn on a canvas, which phones do not offer to save to the gallery.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Message } from "../device/api";
import { paint } from "../platform/picture";
import { ask } from "../session";
import { senderName } from "../text";
import { Dialog } from "../ui/Dialog";

const SMALL_PX = 640;
const FULL_PX = 2048;

/** Holds pixels only while it is near the screen, so that a long conversation does not exhaust a phone's memory. */
export function Canvas({ load, side, label }: { load: () => Promise<string>; side: number; label: string }): VNode {
  const element = useRef<HTMLCanvasElement>(null);
  const [broken, setBroken] = useState(false);
  useEffect(() => {
    const canvas = element.current;
    if (!canvas) return;
    const observer = new IntersectionObserver((entries) => {
      if (!entries.at(-1)?.isIntersecting) return void (canvas.width = canvas.height = 1);
      load()
        .then((data) => paint(canvas, data, side))
        .then(() => canvas.toggleAttribute("data-drawn", true))
        .catch(() => setBroken(true));
    });
    observer.observe(canvas);
    return () => observer.disconnect();
  }, []);
  if (broken) return <span class="broken">This photo cannot be shown. Reopen the conversation, or ask for it again.</span>;
  return <canvas ref={element} width={1} height={1} role="img" aria-label={label} onContextMenu={(event) => event.preventDefault()} />;
}

export function Photo({ message, size }: { message: Message; size: { width: number; height: number } }): VNode {
  const [open, setOpen] = useState(false);
  const load = async (): Promise<string> => (await ask("photo", { key: message.key })).data;
  const label = message.mine ? "Your photo" : `Photo from ${senderName(message)}`;
  const aspectRatio = String(Math.min(2, Math.max(0.75, size.width / size.height || 1)));
  return (
    <>
      <button type="button" class="photo" style={{ aspectRatio }} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <Canvas load={load} side={SMALL_PX} label={label} />
      </button>
      {open && (
        <Dialog title={label} wide onClose={() => setOpen(false)}>
          <Canvas load={load} side={FULL_PX} label={label} />
        </Dialog>
      )}
    </>
  );
}
