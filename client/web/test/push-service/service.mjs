// A push service and an HTTP proxy on loopback. The package web-push-testing verifies VAPID and decrypts; its own
// listener is not used, because it has no TLS and binds every address.
//
// The first output line has the addresses. After that, each input line [COMMAND, ...ARGUMENTS] gets one line of JSON.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";

import { PushApiModel } from "web-push-testing/src/PushApiModel.js";

const model = new PushApiModel();
const devices = new Map();
const tunnels = [];
let down = false;

async function receive(request, response) {
  const { headers } = request;
  const clientHash = request.url.slice(1);
  const body = await buffer(request);
  const { answer, requests } = devices.get(clientHash);
  await model.handleNotification(clientHash, { ...headers, encoding: headers["content-encoding"] }, body);
  const text = model.getNotifications({ clientHash }).messages.at(-1);
  requests.push({ headers, text, size: body.length, time: performance.now(), status: answer.status });
  if (answer.status) response.writeHead(answer.status, answer.headers).end(Buffer.alloc(answer.size ?? 0));
}

const [cert, key] = ["pem", "key"].map((ending) => readFileSync(`${process.argv[2]}/push-ca.${ending}`));
const service = https.createServer({ cert, key }, (request, response) =>
  receive(request, response).catch((error) => {
    console.error(error);
    response.writeHead(400).end();
  }),
);
service.on("connection", (socket) => down && socket.destroy());
const proxy = http.createServer().on("connect", (request, socket) => {
  tunnels.push({ to: request.url, authorization: request.headers["proxy-authorization"] });
  socket.write("HTTP/1.1 200 OK\r\n\r\n");
  pipeline(socket, connect(service.address().port, "127.0.0.1"), socket, () => undefined);
});

const commands = {
  async subscribe(applicationServerKey) {
    const subscription = await model.subscribe({ applicationServerKey });
    devices.set(subscription.clientHash, { answer: { status: 201 }, requests: [] });
    return subscription;
  },
  /** Without a status, requests are never answered. */
  answer: (clientHash, answer) => (devices.get(clientHash).answer = answer),
  requests: (clientHash) => devices.get(clientHash).requests,
  tunnels: () => tunnels,
  down(value) {
    service.closeAllConnections();
    return (down = value);
  },
};

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${server.address().port}`;
}

const host = await listen(service);
model.notifyUrl = `https://${host}/`;
console.log(JSON.stringify({ host, proxy: await listen(proxy) }));
for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = JSON.parse(line);
  console.log(JSON.stringify(await commands[command](...words)));
}
process.exit();
