// Errors in a clinician's words. Where the device's own sentence will do, it is used.
import { DeviceError } from "./device/device";
import { sentence, visible } from "./text";

const SENTENCES: Record<string, string> = {
  unsupported:
    "This browser cannot run Wardpost. Use Chrome 110, Safari 16.4, Firefox 115 or later, outside private browsing, at an address " +
    "that begins with https.",
  closed: "Wardpost had to restart. Check whether it worked before you try again.",
  "no-space": "Storage on this device is full. Free some space, then try again.",
  "link-used": "This link has already been used. Ask your administrator for a new one.",
  "link-expired": "This link has expired. Ask your administrator for a new one.",
  "unknown-recipient": "This recipient does not exist or has left.",
  "no-device": "This person has not set up Wardpost.",
  vacant: "Nobody holds this role, and nobody could take it instead. If it is urgent, call.",
  "mailbox-full": "Their mailbox is full.",
  rejected: "The receiving system rejected it.",
  denied: "You are not allowed to do this.",
  "unknown-device":
    "The hospital's servers do not know this device. A restore may be under way. If this lasts, ask your administrator for a new link.",
  held: "This device is on hold because the hospital's servers were restored. Ask your administrator to release it.",
  "share-lost":
    "The hospital's servers were restored without the key for your PIN. Ask your administrator for a replacement link, then set up again.",
  version: "This version of Wardpost is too old for the hospital's servers. It updates itself. If it does not, tell your administrator.",
  "not-encrypted": "This recipient cannot read encrypted messages. If it is a person, tell your administrator.",
};

export const slugOf = (error: unknown): string => (error instanceof DeviceError ? error.slug : "");
export const reason = (slug: string, otherwise: string): string => SENTENCES[slug] ?? sentence(visible(otherwise));
export const explain = (error: unknown): string => reason(slugOf(error), error instanceof Error ? error.message : String(error));
