// A drawn twelve-lead ECG as a phone would photograph it, and a count of its small squares on a screen.

/** The camera has the 280 mm of paper on nine tenths of its 4,032 pixels. */
export const MM_PER_WIDTH = 280 / 0.9;

/** Runs in the page. The paper lies askew in uneven light, and the sensor adds noise. */
function photograph(width) {
  const canvas = Object.assign(document.createElement("canvas"), { width: 4032, height: 3024 });
  const pen = canvas.getContext("2d");
  const fill = (style, ...box) => Object.assign(pen, { fillStyle: style }).fillRect(...box);
  fill("#776655", 0, 0, 4032, 3024);
  pen.setTransform(
    new DOMMatrix()
      .translate(215, 120)
      .rotate(0.6)
      .scale(4032 / width),
  );
  fill("#f4e9e4", 0, 0, 280, 210);
  for (let mm = 0; mm <= 280; mm++) {
    const line = mm % 5 ? 0.1 : 0.22;
    fill("#dd8888", mm, 0, line, 210);
    if (mm <= 210) fill("#dd8888", 0, mm, 280, line);
  }
  Object.assign(pen, { fillStyle: "#222", strokeStyle: "#222", lineWidth: 0.25, font: "4px sans-serif" });
  const waves = [
    [3, 0.7, 1.3],
    [7, 0.25, -1.5],
    [7.7, 0.3, 11],
    [8.5, 0.3, -3],
    [14, 1.3, 3],
  ];
  "I aVR V1 V4 II aVL V2 V5 III aVF V3 V6".split(" ").forEach((lead, place) => {
    const [left, base] = [15 + (place % 4) * 62.5, 60 + Math.floor(place / 4) * 55];
    const height = (x) => waves.reduce((sum, [at, spread, top]) => sum + top * Math.exp(-((((x % 21) - at) / spread) ** 2) / 2), 0);
    pen.fillText(lead, left, base - 14);
    pen.beginPath();
    for (let x = 0; x < 62; x += 0.1) pen.lineTo(left + x, base - height(x) * (/R|V1/.test(lead) ? -0.7 : 1));
    pen.stroke();
  });
  const image = pen.getImageData(0, 0, 4032, 3024);
  const { data } = image;
  for (let at = 0, seed = 1; at < data.length; at += 4) {
    const change = ((seed = (seed * 48271) % 0x7fffffff) / 0x7fffffff - 0.5) * 24 - (40 * at) / data.length;
    for (let colour = 0; colour < 3; colour++) data[at + colour] += change;
  }
  pen.putImageData(image, 0, 0);
  return canvas.toDataURL("image/jpeg", 0.9).split(",")[1];
}

export const ecgPhoto = async (page) => Buffer.from(await page.evaluate(photograph, MM_PER_WIDTH), "base64");

/** The number of dark vertical lines in a strip of the screen. */
export async function linesIn(page, clip) {
  return page.evaluate(
    async (bytes) => {
      const image = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
      const { width, height } = image;
      const pen = new OffscreenCanvas(width, height).getContext("2d");
      pen.drawImage(image, 0, 0);
      const green = Array(width).fill(0);
      pen.getImageData(0, 0, width, height).data.forEach((value, at) => at % 4 === 1 && (green[(at >> 2) % width] += value / height));
      // A line is 8 levels darker than the paper before and after it.
      let [lines, dark, extreme] = [0, false, green[0]];
      for (const value of green) {
        extreme = dark ? Math.min(extreme, value) : Math.max(extreme, value);
        if (Math.abs(value - extreme) >= 8) [lines, dark, extreme] = [lines + Number(dark), !dark, value];
      }
      return lines;
    },
    [...(await page.screenshot({ clip }))],
  );
}
