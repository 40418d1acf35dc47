// Whom to call about an overdue STAT or a delayed message, and what to say if there is no number.
import type { Message, Peer } from "../device/api";

/** Whether the recipient has left or was removed. The device may still know their number. */
export const isForLeaver = ({ error, group }: Message): boolean => error === "unknown-recipient" && !group;

/** The recipient, or else the latest cover who has a number. */
export function calleeOf(message: Message): { number: string; cover?: Peer } | undefined {
  const { overdue, delayed } = message;
  const number = (overdue ?? delayed)?.phone;
  if (number && !isForLeaver(message)) return { number };
  const cover = overdue?.told.filter(({ phone }) => phone).at(-1);
  return cover?.phone ? { number: cover.phone, cover } : undefined;
}

export const NO_NUMBER = "No telephone number is listed. Ask your hospital's switchboard.";
const NO_GROUP_NUMBER = "A group has no telephone number. To call a member, open Details.";
export const noNumberFor = ({ group }: Message): string => (group ? NO_GROUP_NUMBER : NO_NUMBER);
