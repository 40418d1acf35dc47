// Makes a change to a group.
import type { Requests } from "../device/api";
import { DeviceError } from "../device/device";
import { ask } from "../session";

/** The device words each refusal for groups, so the general sentence for its slug must not replace it. */
export async function changeGroup(request: Requests["group"][0]): Promise<Requests["group"][1]> {
  try {
    return await ask("group", request);
  } catch (error) {
    const worded = error instanceof DeviceError && ["denied", "unknown-recipient"].includes(error.slug);
    throw worded ? new Error(error.message) : error;
  }
}
