// The geometry of zooming a photo. Points are in pixels from the centre of its frame.

export interface Point {
  x: number;
  y: number;
}

export interface Size {
  width: number;
  height: number;
}

/** Where the photo's centre is. At scale 1 the photo just fits the frame. */
export interface Zoom extends Point {
  scale: number;
}

export const FITTED: Zoom = { x: 0, y: 0, scale: 1 };

/** Screen pixels for each of the photo's. */
const MAGNIFICATION_MAX = 4;

const clamp = (value: number, least: number, most: number): number => Math.min(Math.max(value, least), most);
export const fitOf = (photo: Size, frame: Size): number => Math.min(frame.width / photo.width, frame.height / photo.height);

/** A double tap shows every pixel of the photo, so that an ECG's small squares can be counted. */
export const closeUpOf = (photo: Size, frame: Size): number => Math.max(2, 1 / fitOf(photo, frame));

/** Scales by `factor`, and moves what was under `from` to `to`, as far as the photo's edges allow. */
export function moved(zoom: Zoom, factor: number, from: Point, to: Point, photo: Size, frame: Size): Zoom {
  const fit = fitOf(photo, frame);
  const scale = clamp(zoom.scale * factor, 1, Math.max(2, MAGNIFICATION_MAX / fit));
  function along(axis: keyof Point, side: keyof Size): number {
    const slack = Math.max(0, (photo[side] * fit * scale - frame[side]) / 2);
    return clamp(to[axis] + ((zoom[axis] - from[axis]) * scale) / zoom.scale, -slack, slack);
  }
  return { x: along("x", "width"), y: along("y", "height"), scale };
}
