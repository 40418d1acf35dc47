// A frame in which a photo is pinched, dragged and double-tapped, or zoomed by wheel, buttons and keys.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

import { IconButton } from "../ui/Icon";
import { closeUpOf, fitOf, FITTED, moved, type Point, type Size } from "./zoom";

const DOUBLE_TAP_MS = 350;
const TAP_PX = 30;
const CENTRE: Point = { x: 0, y: 0 };
const ARROWS: Record<string, Point> = {
  ArrowLeft: { x: 80, y: 0 },
  ArrowRight: { x: -80, y: 0 },
  ArrowUp: { x: 0, y: 80 },
  ArrowDown: { x: 0, y: -80 },
};

const distance = (one: Point, other: Point): number => Math.hypot(one.x - other.x, one.y - other.y);
const between = (one: Point, other: Point): Point => ({ x: (one.x + other.x) / 2, y: (one.y + other.y) / 2 });

/** `children` draws the photo with so many pixels on its longer side. A browser shrinks a canvas badly: thin lines vanish. */
export function Zoomable({ size, children }: { size: Size; children: (side: number) => VNode }): VNode {
  const frame = useRef<HTMLDivElement>(null);
  const [zoom, setZoom] = useState(FITTED);
  const fingers = useRef(new Map<number, Point>()).current;
  /** The last touch, while it can still be the first of a double tap. */
  const tap = useRef<(Point & { time: number }) | undefined>(undefined);
  const box = (): DOMRect => frame.current?.getBoundingClientRect() ?? new DOMRect(0, 0, 1, 1);
  const move = (factor: number, from = CENTRE, to = from): void => setZoom((last) => moved(last, factor, from, to, size, box()));
  useEffect(() => {
    const refit = (): void => move(1);
    addEventListener("resize", refit);
    return () => removeEventListener("resize", refit);
  }, []);

  function pointOf({ clientX, clientY }: MouseEvent): Point {
    const { left, top, width, height } = box();
    return { x: clientX - left - width / 2, y: clientY - top - height / 2 };
  }

  function onDown(event: PointerEvent): void {
    if (event.button !== 0) return;
    const [point, first] = [pointOf(event), tap.current];
    frame.current?.setPointerCapture(event.pointerId);
    fingers.set(event.pointerId, point);
    tap.current = undefined;
    if (fingers.size > 1) return;
    if (first && event.timeStamp - first.time < DOUBLE_TAP_MS && distance(point, first) < TAP_PX)
      move(zoom.scale > 1 ? 0 : closeUpOf(size, box()), point);
    else tap.current = { ...point, time: event.timeStamp };
  }

  function onMove(event: PointerEvent): void {
    const [from, to] = [fingers.get(event.pointerId), pointOf(event)];
    if (!from) return;
    fingers.set(event.pointerId, to);
    if (tap.current && distance(to, tap.current) >= TAP_PX) tap.current = undefined;
    const other = [...fingers.values()].find((point) => point !== to);
    if (other) move(distance(to, other) / (distance(from, other) || 1), between(from, other), between(to, other));
    else move(1, from, to);
  }

  const onUp = ({ pointerId }: PointerEvent): void => void fingers.delete(pointerId);

  /** A touchpad's pinch comes as small steps with the Control key. */
  function onWheel(event: WheelEvent): void {
    event.preventDefault();
    move(Math.exp(-event.deltaY / (event.ctrlKey ? 100 : 400)), pointOf(event));
  }

  const detail = fitOf(size, { width: innerWidth, height: innerHeight }) * devicePixelRatio * 2 ** Math.ceil(Math.log2(zoom.scale));
  const side = Math.round(Math.max(size.width, size.height) * Math.min(detail, 1));
  return (
    <div class="viewer" onKeyDown={({ key }) => move(1, CENTRE, ARROWS[key])}>
      <div
        ref={frame}
        class="zoomable"
        onPointerDown={onDown}
        onPointerMove={onMove}
        onPointerUp={onUp}
        onPointerCancel={onUp}
        onWheel={onWheel}
      >
        <div style={{ transform: `translate(${zoom.x}px, ${zoom.y}px) scale(${zoom.scale})` }}>{children(side)}</div>
      </div>
      <div class="zoom-buttons">
        <IconButton name="minus" label="Zoom out" onClick={() => move(1 / 2)} />
        <IconButton name="plus" label="Zoom in" onClick={() => move(2)} />
      </div>
    </div>
  );
}
