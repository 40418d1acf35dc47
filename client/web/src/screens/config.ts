// What the screens take from the site's config.json.

/** Where Sign in leads, or undefined unless `config` names a web address as `enrol_url`. */
export function signInAddress(config: unknown, shared: boolean): string | undefined {
  const named = (config as { enrol_url?: unknown } | null | undefined)?.enrol_url;
  if (typeof named !== "string" || !/^https?:\/\//i.test(named)) return undefined;
  try {
    const address = new URL(named);
    if (shared) address.searchParams.set("shared", "1");
    return address.href;
  } catch {
    return undefined;
  }
}
