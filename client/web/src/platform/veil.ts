// App switchers keep a picture of the last screen, so the page shows only its name while it is hidden (style/screens.css).

export function veilWhileHidden(): void {
  // A hidden page may not run again, so this cannot wait for a render.
  const veil = (hidden: boolean): void => void document.documentElement.classList.toggle("veiled", hidden);
  document.addEventListener("visibilitychange", () => veil(document.hidden));
  addEventListener("pagehide", () => veil(true));
  addEventListener("pageshow", () => veil(document.hidden));
}
