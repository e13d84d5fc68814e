// A page whose host name has been pointed at `castaway serve` shares the server's origin, so only the server can stop it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { networkInterfaces } from "node:os";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { castawayPath } from "../install.ts";
import { isFirefox, launch } from "./browser.ts";

/** Starts a server on all addresses, and returns its port. */
async function serve(...flags: string[]): Promise<string> {
  const server = spawn(castawayPath, [
    "serve",
    "--memory",
    "--listen-client-urls=http://0.0.0.0:0",
    ...flags,
  ]);
  const exited = once(server, "exit");
  onTestFinished(() => (server.kill() ? exited.then(() => {}) : undefined));

  for await (const line of createInterface(server.stderr)) {
    const port = line.match(/http:\/\/(?:0\.0\.0\.0|\[::\]):([1-9]\d*)/)?.[1];
    if (!port) continue;
    server.stderr.resume();
    return port;
  }
  throw new Error("the server has exited");
}

/** Sends each kind of request to the page's own origin, and returns whether each was served. */
async function attack(): Promise<Record<string, boolean>> {
  const isServed = async (path: string, init?: RequestInit) => {
    const { ok, status } = await fetch(path, init);
    if (!ok && status !== 421) throw new Error(`${path} failed with ${status}, and not for its host name`);
    return ok;
  };
  const put = { method: "POST", body: '{"key": "YQ=="}' };
  const socket = new WebSocket(`ws://${location.host}/v3/watch`);
  const isOpened = new Promise<boolean>((resolve) => {
    socket.onopen = () => resolve(true);
    socket.onerror = () => resolve(false);
  });

  // A form without a referrer has the origin "null".
  const frame = Object.assign(document.createElement("iframe"), { name: "result" });
  const form = Object.assign(document.createElement("form"), { method: "POST", target: frame.name });
  form.action = "/v2/keys/queue?value=v";
  document.head.append(
    Object.assign(document.createElement("meta"), { name: "referrer", content: "no-referrer" }),
  );
  document.body.append(frame, form);
  await new Promise((resolve) => {
    frame.onload = resolve;
    form.submit();
  });

  const forgedUpgrade = { headers: { Connection: "upgrade", Upgrade: "websocket" } };
  return {
    post: await isServed("/v3/kv/put", put),
    postWithoutCORS: await isServed("/v3/kv/put", { ...put, mode: "no-cors" }),
    put: await isServed("/v2/keys/k?value=v", { method: "PUT" }),
    get: await isServed("/v2/keys/k"),
    head: await isServed("/v2/keys/k", { method: "HEAD" }),
    forgedUpgrade: await isServed("/v2/keys/k", forgedUpgrade),
    delete: await isServed("/v2/keys/k", { method: "DELETE" }),
    profile: await isServed("/debug/pprof/cmdline"),
    form: !frame.contentDocument?.body.textContent?.includes("--host-whitelist"),
    socket: await isOpened,
  };
}

// Firefox can only map a name to the loopback address.
test.skipIf(isFirefox)("a page under a rebound name is refused on every address", async () => {
  const interfaces = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const addresses = interfaces.filter(({ family }) => family === "IPv4").map(({ address }) => address);
  const rules = addresses.map((address, i) => `MAP *.address${i}.test ${address}`);
  const advertised = addresses.map((_, i) => `http://known.address${i}.test:2379`);

  const port = await serve("--enable-v2", "--enable-pprof", `--advertise-client-urls=${advertised}`);
  const browser = await launch({ args: [`--host-resolver-rules=${rules}`] });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(0);

  for (const [i, address] of addresses.entries()) {
    for (const name of ["rebound", "known"]) {
      await page.goto(`http://${name}.address${i}.test:${port}/version`); // stands for the attacker's page
      for (const [request, isServed] of Object.entries(await page.evaluate(attack))) {
        expect(isServed, `${request} as ${name} at ${address}`).toBe(name === "known");
      }
    }
  }
});
