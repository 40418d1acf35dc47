// Screenshots of a phone's present screen. Any test can take some while its screen is being worked on.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { CRAMPED, DESKTOP, PHONE } from "./phone.mjs";
import { ROOT } from "./ward.mjs";

const FOLDER = join(ROOT, "build/screenshots");

export class Camera {
  constructor(phone) {
    this.phone = phone;
    mkdirSync(FOLDER, { recursive: true });
  }

  async #arrange(layout) {
    const clip = await this.phone.layout(layout);
    if (await this.phone.page.locator(".answers").count()) await sleep(1300); // Buttons that have moved are grey at first.
    return clip;
  }

  /** Saves NAME.png in one layout, and returns to the present size. */
  async single(name, layout, colorScheme = "light") {
    const { page } = this.phone;
    const present = { viewport: page.viewportSize() };
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(FOLDER, `${name}.png`), clip: await this.#arrange(layout ?? present) });
    await this.phone.layout(present);
  }

  /** Saves NAME-SIZE-THEME.png for a desktop and a phone, in dark and light. */
  async roomy(name) {
    for (const [size, layout] of Object.entries({ desktop: DESKTOP, phone: PHONE })) {
      await this.#arrange(layout);
      for (const colorScheme of ["dark", "light"]) {
        await this.phone.page.emulateMedia({ colorScheme });
        await this.phone.page.screenshot({ path: join(FOLDER, `${name}-${size}-${colorScheme}.png`) });
      }
    }
  }

  /** Saves NAME.png, with an ordinary phone and the cramped layouts side by side. */
  async cramped(name) {
    const { page, context } = this.phone;
    const pictures = [];
    for (const layout of [PHONE, ...Object.values(CRAMPED)]) {
      const clip = await this.#arrange(layout);
      const picture = await page.screenshot({ clip, scale: "css" });
      pictures.push(`<img src="data:image/png;base64,${picture.toString("base64")}">`);
    }
    await this.phone.layout(PHONE);
    const sheet = await context.newPage();
    await sheet.setViewportSize({ width: 1460, height: 756 });
    await sheet.setContent(`<meta name="viewport" content="width=1460">
      <body style="display: flex; align-items: start; gap: 8px; background: gray">${pictures.join("")}`);
    await sheet.screenshot({ path: join(FOLDER, `${name}.png`), scale: "css" });
    await sheet.close();
  }
}
