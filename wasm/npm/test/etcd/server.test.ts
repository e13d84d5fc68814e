import { once } from "node:events";
import { Etcd3, type IOptions } from "etcd3";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { type Server, startCluster, startNode } from "../../src/test/index.ts";

/** A policy of etcd3 that neither retries nor breaks the circuit. */
const noop = { execute: async (call: () => unknown) => call() } as never;

afterEach(() => void vi.useRealTimers());

async function closing<T extends Server>(starting: Promise<T>): Promise<T> {
  const server = await starting;
  onTestFinished(() => server.close());
  return server;
}

function connect(options: IOptions): Etcd3 {
  const client = new Etcd3(options);
  onTestFinished(() => client.close());
  return client;
}

test.for([startNode, startCluster])("await using closes the server of %o", async (start) => {
  let url = "";
  {
    await using server = await start({ port: 0 });
    url = `${server.endpoints[0]}/version`;
    expect((await fetch(url)).ok).toBe(true);
  }
  await expect(fetch(url)).rejects.toThrow("fetch failed");
});

describe("a node", () => {
  test("serves keys, transactions, watches and locks", async () => {
    const etcd = connect((await closing(startNode())).options());
    const watcher = await etcd.watch().prefix("a").create();
    const put = once(watcher as never, "put");
    const bytes = Buffer.from([0, 255, 128]);
    await etcd.put("a").value(bytes);
    expect((await put)[0].value).toEqual(bytes);
    expect((await etcd.if("a", "Version", "==", 2).commit()).succeeded).toBe(false);
    await etcd.lock("l").do(() => expect(etcd.lock("l").acquire()).rejects.toThrow("Failed to acquire"));
    await watcher.cancel();
    expect(BigInt(await etcd.lease(60, { autoKeepAlive: false }).grant())).toBeGreaterThan(2n ** 62n);
  });

  test("keeps the alarm NOSPACE until a client disarms it, as etcd does", async () => {
    const node = await closing(startNode());
    const etcd = connect({ ...node.options(), faultHandling: { host: () => noop, global: noop } });
    const alarm = { memberID: 1, alarm: "Nospace" } as const;
    await etcd.maintenance.alarm({ ...alarm, action: "Activate" });
    await expect(etcd.put("a").value("1")).rejects.toThrow("database space exceeded");
    await etcd.maintenance.alarm({ ...alarm, action: "Deactivate" });
    await etcd.put("a").value("1");
  });

  test("has users and tokens, through a port", async () => {
    const { endpoints: hosts } = await closing(startNode({ port: 0 }));
    const anonymous = connect({ hosts });
    await (await anonymous.user("root").create("secret")).addRole("root");
    await anonymous.auth.authEnable();
    await connect({ hosts, auth: { username: "root", password: "secret" } })
      .put("a")
      .value("1");
    await expect(anonymous.get("a").string()).rejects.toThrow("user name is empty");
  });

  test("reports errors as etcd and grpc-js do", async () => {
    const node = await closing(startNode());
    const etcd = connect({ ...node.options(), faultHandling: { host: () => noop, global: noop } });
    await expect(etcd.get("a").options({ deadline: Date.now() - 1 })).rejects.toThrow("DEADLINE_EXCEEDED");
    await expect(etcd.put("a").value("1").lease("7")).rejects.toThrow("requested lease not found");
    await expect(once((await etcd.maintenance.snapshot()) as never, "data")).rejects.toThrow("UNIMPLEMENTED");
    for (const key of "abcde") await etcd.put(key).value(Buffer.alloc(1 << 20));
    await expect(etcd.getAll().buffers()).rejects.toThrow("RESOURCE_EXHAUSTED");
    const grpcOptions = { ...node.options().grpcOptions, "grpc.max_receive_message_length": -1 };
    expect(await connect({ hosts: node.endpoints, grpcOptions }).getAll().buffers()).toHaveProperty("e");
    const limited = { ...grpcOptions, "grpc.max_send_message_length": 100 };
    const sender = connect({ hosts: node.endpoints, grpcOptions: limited });
    await sender.put("f").value("short");
    await expect(sender.put("f").value(Buffer.alloc(100))).rejects.toThrow("RESOURCE_EXHAUSTED");
    expect(await etcd.get("f")).toBe("short");
    await expect(connect({ hosts: "x:1", grpcOptions }).get("a")).rejects.toThrow("no member at x:1");
    await node.close();
    await expect(etcd.get("a")).rejects.toThrow("UNAVAILABLE: the server has been closed");
  });

  test("delivers a watch's error after its listener was added", async () => {
    const etcd = connect((await closing(startNode())).options());
    for (const value of "123") await etcd.put("a").value(value);
    await etcd.kv.compact({ revision: 4 });
    const watcher = await etcd.watch().key("a").startRevision("2").create();
    expect((await once(watcher as never, "error"))[0].message).toContain("Watcher canceled");
  });

  test.for([undefined, ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"] as const])(
    "follows fake timers (%#)",
    async (toFake) => {
      vi.useFakeTimers(toFake && { toFake: [...toFake] });
      const etcd = connect((await closing(startNode())).options());
      await etcd.lease(10, { autoKeepAlive: false }).put("dropped").value("");
      await etcd.lease(10).put("renewed").value("");
      await vi.advanceTimersByTimeAsync(9_000);
      expect(await etcd.getAll().keys()).toEqual(["dropped", "renewed"]);
      await vi.advanceTimersByTimeAsync(60_000);
      expect(await etcd.getAll().keys()).toEqual(["renewed"]);
    },
  );

  test("serves gRPC and HTTP on a port, until it is closed", async () => {
    const node = await closing(startNode({ port: 0 }));
    const etcd = connect({ hosts: node.endpoints });
    await etcd.put("a").value("1");
    expect(await connect(node.options()).get("a")).toBe("1");
    expect((await etcd.cluster.memberList({})).members[0]?.clientURLs).toEqual(node.endpoints);
    const url = new URL("/v3/kv/range", node.endpoints[0]);
    const response = await fetch(url, { method: "POST", body: JSON.stringify({ key: btoa("a") }) });
    expect(await response.json()).toMatchObject({ kvs: [{ value: btoa("1") }] });
    expect(await (await fetch(new URL("/metrics", url))).text()).toContain("has no metrics");
    await expect(startNode({ port: Number(url.port) })).rejects.toThrow("EADDRINUSE");
    await node.close();
    await closing(startNode({ port: Number(url.port) }));
  });
});

describe("a cluster", () => {
  test("closes the connections to the port of a member that crashes", async () => {
    const cluster = await closing(startCluster({ port: 0 }));
    const version = (member: number) => fetch(`${cluster.endpoints[member - 1]}/version`);
    expect((await version(2)).ok).toBe(true);
    await cluster.do("crash S2");
    await expect(version(2)).rejects.toThrow();
    expect((await version(3)).ok).toBe(true);
  });

  test("has the same hash for the same seed under fake timers", async () => {
    const hash = async (seed: number) => {
      vi.useFakeTimers();
      const cluster = await closing(startCluster({ seed, randomFaults: true }));
      const etcd = connect({ ...cluster.options(), hosts: cluster.endpoints.slice(0, 1) });
      for (let i = 0; i < 20; i++) {
        etcd.put("a").value(i).exec().catch(String);
        await vi.advanceTimersByTimeAsync(1000);
      }
      const report = await cluster.check();
      vi.useRealTimers();
      expect(report.faults).not.toEqual([]);
      return report.hash;
    };
    const first = await hash(1);
    expect(await hash(2)).not.toBe(first);
    expect(await hash(1)).toBe(first);
  });

  test("rejects mistakes", async () => {
    await expect(startCluster({ members: 10 })).rejects.toThrow("members: expected an integer from 1 to 9");
    await expect(startCluster({ seed: 1.5 })).rejects.toThrow("seed: expected an integer");
    await expect(startCluster({ without: ["fire"] })).rejects.toThrow('unknown fault kind "fire"');
    await expect(startCluster({ member: 5 } as never)).rejects.toThrow('there is no option "member"');
    const cluster = await closing(startCluster());
    await expect(cluster.do("crash S7")).rejects.toThrow("crash S7: ");
    await expect(cluster.expireLease("abc")).rejects.toThrow("decimal number");
    await expect(cluster.check()).rejects.toThrow("nothing was tested");
  });
});
