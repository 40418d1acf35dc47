// Photos are drawn on a canvas, which phones do not offer to save to the gallery.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import type { Message } from "../device/api";
import { paint } from "../platform/picture";
import { ask, useEvents } from "../session";
import { senderName, shortened, visible } from "../text";
import { Dialog } from "../ui/Dialog";
import type { Size } from "./zoom";
import { Zoomable } from "./Zoomable";

const SMALL_PX = 640;
const CAPTION_MAX = 40;

/** Holds pixels only while it is near the screen, so that a long conversation does not exhaust a phone's memory. */
export function Canvas({ load, side, label }: { load: () => Promise<string>; side: number; label: string }): VNode {
  const element = useRef<HTMLCanvasElement>(null);
  const [broken, setBroken] = useState(false);
  const painting = useRef<Promise<unknown>>(Promise.resolve());
  useEffect(() => {
    const canvas = element.current;
    if (!canvas) return;
    const observer = new IntersectionObserver((entries) => {
      if (!entries.at(-1)?.isIntersecting) return void (canvas.width = canvas.height = 1);
      painting.current = painting.current
        .then(load)
        .then((data) => paint(canvas, data, side))
        .then(() => canvas.toggleAttribute("data-drawn", true))
        .catch(() => setBroken(true));
    });
    observer.observe(canvas);
    return () => observer.disconnect();
  }, [side]);
  if (broken) return <span class="broken">This photo cannot be shown. Reopen the conversation, or ask for it again.</span>;
  return <canvas ref={element} width={1} height={1} role="img" aria-label={label} onContextMenu={(event) => event.preventDefault()} />;
}

interface Props {
  message: Message;
  size: Size;
}

/** It covers the banners, so it makes way for a new STAT. */
function Viewer({
  message,
  size,
  load,
  label,
  onClose,
}: Props & { load: () => Promise<string>; label: string; onClose: () => void }): VNode {
  useEvents((event) => {
    const other = event.message as Message | undefined;
    if (other?.work?.alert === "answer" && other.key !== message.key && !event.quiet) onClose();
  });
  return (
    <Dialog
      title={
        message.text
          ? `${label}: ${visible(message.text.length > CAPTION_MAX ? shortened(message.text, CAPTION_MAX) : message.text)}`
          : label
      }
      full
      onClose={onClose}
    >
      <Zoomable size={size}>{(side) => <Canvas load={load} side={side} label={label} />}</Zoomable>
    </Dialog>
  );
}

export function Photo({ message, size }: Props): VNode {
  const [open, setOpen] = useState(false);
  const load = async (): Promise<string> => (await ask("photo", { key: message.key })).data;
  const label = message.mine ? "Your photo" : `Photo from ${senderName(message)}`;
  const aspectRatio = String(Math.min(2, Math.max(0.75, size.width / size.height || 1)));
  return (
    <>
      <button type="button" class="photo" style={{ aspectRatio }} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <Canvas load={load} side={SMALL_PX} label={label} />
      </button>
      {open && <Viewer message={message} size={size} load={load} label={label} onClose={() => setOpen(false)} />}
    </>
  );
}
