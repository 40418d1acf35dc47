// Converts between picture files and the JPEGs that messages carry.

const FILE_BYTES_MAX = 40_000_000;
const PIXELS_MAX = 120_000_000;
const PHOTO_BYTES_MAX = 300_000;
// Pixels come before quality: an ECG's small squares survive strong compression, but not fewer than about five pixels each.
const SIDES = [1600, 1280, 1024, 800, 600];
const QUALITIES = [0.85, 0.7, 0.5, 0.35];
const BROKEN = "This file is not a picture that this browser can open. Choose another one, or take a new photo";

/** Loading reads only the picture's size. Drawing decodes it, and applies the camera's orientation. */
function load(url: string): Promise<HTMLImageElement> {
  return new Promise((resolve, reject) => {
    const image = new Image();
    image.onload = () => resolve(image);
    image.onerror = () => reject(new Error(BROKEN));
    image.src = url;
  });
}

/** Only pixels pass through the canvas, so the result has no location, time or camera details. */
function scale(image: HTMLImageElement): string {
  const canvas = document.createElement("canvas");
  for (const side of SIDES) {
    const factor = Math.min(1, side / Math.max(image.naturalWidth, image.naturalHeight));
    const width = (canvas.width = Math.max(1, Math.round(image.naturalWidth * factor)));
    const height = (canvas.height = Math.max(1, Math.round(image.naturalHeight * factor)));
    const context = canvas.getContext("2d");
    if (!context) break;
    context.imageSmoothingQuality = "high";
    context.drawImage(image, 0, 0, width, height);
    // A file with a sound header and broken data draws nothing.
    if (!context.getImageData(0, 0, width, height).data.some(Boolean)) break;
    context.globalCompositeOperation = "destination-over";
    context.fillStyle = "white";
    context.fillRect(0, 0, width, height);
    for (const quality of QUALITIES) {
      const photo = canvas.toDataURL("image/jpeg", quality).split(",")[1] ?? "";
      if (photo && (photo.length / 4) * 3 <= PHOTO_BYTES_MAX) return photo;
    }
  }
  throw new Error(BROKEN);
}

/** Returns a JPEG in base64. */
export async function pictureOf(file: File): Promise<string> {
  if (file.size > FILE_BYTES_MAX) throw new Error("This picture is too large. The limit is 40 MB");
  const url = URL.createObjectURL(file);
  try {
    const image = await load(url);
    if (image.naturalWidth * image.naturalHeight > PIXELS_MAX) throw new Error("This picture is too large. The limit is 120 megapixels");
    return scale(image);
  } finally {
    URL.revokeObjectURL(url);
  }
}

/** Draws a photo with at most `side` pixels on its longer side. */
export async function paint(canvas: HTMLCanvasElement, base64: string, side: number): Promise<void> {
  const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
  const url = URL.createObjectURL(new Blob([bytes], { type: "image/jpeg" }));
  try {
    const image = await load(url);
    if (image.naturalWidth * image.naturalHeight > PIXELS_MAX) throw new Error(BROKEN);
    const factor = Math.min(1, side / Math.max(image.naturalWidth, image.naturalHeight));
    canvas.width = Math.max(1, Math.round(image.naturalWidth * factor));
    canvas.height = Math.max(1, Math.round(image.naturalHeight * factor));
    const context = canvas.getContext("2d");
    if (!context) throw new Error(BROKEN);
    context.imageSmoothingQuality = "high";
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
  } finally {
    URL.revokeObjectURL(url);
  }
}
