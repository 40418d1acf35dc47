// Two phones enrol with an installed cluster and write to each other, for tests/install.
// Usage: node first-message.mjs FOLDER ADDRESS CERTIFICATE ALICE_LINK BOB_LINK
import { Phone, PIN } from "./phone.mjs";
import { trusting } from "./ward.mjs";

const [folder, address, certificate, ...links] = process.argv.slice(2);
const browserArgs = [
  "--no-proxy-server",
  `--host-resolver-rules=MAP ${new URL(links[0]).hostname} ${address}, MAP * ~NOTFOUND`,
  trusting(certificate),
];
const ward = { folder, browserArgs, closers: [] };

async function enrolled(link) {
  const phone = new Phone(ward);
  await phone.launch(link);
  await phone.choosePin(PIN);
  await phone.button("New message").waitFor();
  return phone;
}

try {
  const alice = await enrolled(links[0]);
  const bob = await enrolled(links[1]);
  await alice.find("bob");
  await alice.send("Bed 4 needs you");
  await bob.open("alice");
  await bob.send("Coming now");
  for (const phone of [alice, bob]) await phone.shows(["Bed 4 needs you", "Coming now"]);
} finally {
  for (const close of ward.closers) await close();
}
