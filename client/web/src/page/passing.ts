// The ways in which the user can forward a message.
import { type Message, offers, type Passing } from "../device/api";

/** The likeliest comes first. A sender may want another doctor, or only to inform the next nurse. */
export function passingsOf(message: Message): Passing[] {
  const { mine, work } = message;
  if (mine && (!work || work.finished)) return ["instead"];
  if (mine) return work?.came_back ? ["instead", "add"] : ["add", "instead"];
  if (work?.side === "asker" && work.came_back) return ["instead", "own_part"];
  if (work?.came_back === "gone") return offers(message, "finish") ? ["for_asker", "own_part"] : ["for_asker"];
  // The forward that is late may be the user's own, or the asker's.
  return work?.came_back === "not_taken_over" ? ["own_part", "for_asker"] : ["own_part"];
}
