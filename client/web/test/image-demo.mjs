// Two phones use the links and the command that the image's demo has printed, for tests/portable.
// Usage: node image-demo.mjs FOLDER MAYA_LINK OMAR_LINK COMMAND
import { Phone, PIN } from "./phone.mjs";
import { run } from "./ward.mjs";

const [folder, mayaLink, omarLink, command] = process.argv.slice(2);
const ward = { folder, browserArgs: ["--no-proxy-server"], closers: [] };

async function enrolled(link) {
  const phone = new Phone(ward);
  await phone.launch(link);
  await phone.choosePin(PIN);
  await phone.button("New message").waitFor();
  return phone;
}

try {
  const maya = await enrolled(mayaLink);
  const omar = await enrolled(omarLink);
  await maya.find("Omar");
  await maya.send("Bed 4 needs you");
  await omar.sees("Bed 4 needs you");
  await run("sh", ["-c", command]);
  await maya.sees("Bed 4: potassium 6.8");
} finally {
  for (const close of ward.closers) await close();
}
