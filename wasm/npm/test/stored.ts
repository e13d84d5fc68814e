// Tests that open the stores of earlier releases and refuse those of later ones, in Node and in a browser.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "vitest";
import type { Store } from "../src/node/index.ts";
import type { Image } from "./damage.ts";
import { repository } from "./install.ts";
import { readImage } from "./node/image.ts";

/** One store on some file system. */
export interface Host {
  /** Replaces the store's files. */
  write(image: Image): Promise<void>;
  read(): Promise<Image>;
  /** Opens the store, calls `use`, and closes the store. A browser receives `use` as text, so it can't be a closure. */
  run<T>(use: (db: Store, bytes: number[]) => Promise<T>, bytes?: number[]): Promise<T>;
}

type Contents = Awaited<ReturnType<typeof readContents>>;

function readSample(release: string, name: string) {
  const root = path.join(repository, "testdata/stored", release, "stores", name);
  return {
    directory: readImage(`${root}/directory`),
    exported: [...readFileSync(`${root}/export`)],
    contents: JSON.parse(readFileSync(`${root}/contents.json`, "utf8")),
  };
}

/** Returns everything that the package can read from a store, in the form of contents.json. */
async function readContents(db: Store, [numChanges]: number[]) {
  const base64 = (bytes: Uint8Array) => btoa(String.fromCharCode(...bytes));
  const { revision, compactedRevision: compacted } = await db.status();
  const { kvs } = await db.bytes.list();
  const events: typeof kvs = [];
  const watch = numChanges ? db.bytes.watch({ prefix: "" }, { from: compacted }) : [];
  for await (const event of watch) if (events.push(event) === numChanges) break;
  const [keys, changes] = [kvs, events].map((list) =>
    list.map(({ key, value, createRevision, modRevision, version, lease = "0" }) => {
      return { key: base64(key), value: base64(value), createRevision, modRevision, version, lease };
    }),
  );

  const leases = [];
  for (const lease of await db.leases())
    leases.push({ id: lease.id, ttl: (await lease.timeToLive())?.grantedTtl });
  leases.sort((a, b) => Number(BigInt(a.id) - BigInt(b.id))); // the store lists them by deadline
  return { revision, compacted, keys, changes, leases };
}

/** Returns what `readContents` must find in a sample. Opening it frees its locks, each in a revision of its own. */
function expectedContents({ revision, compacted, keys = [], changes, leases }: Contents) {
  const isData = ({ key }: { key: string }) => !atob(key).startsWith("castaway/lock/");
  const lockLeases = keys.filter((pair) => !isData(pair)).map(({ lease }) => lease);
  return {
    revision: revision + lockLeases.length,
    compacted,
    keys: keys.filter(isData),
    changes: (changes ?? []).filter(isData),
    leases: leases.filter(({ id }) => !lockLeases.includes(id)).map(({ id, ttl }) => ({ id, ttl })),
  };
}

/** Overwrites a large value until the default would have compacted, and returns how many revisions stay readable. */
async function countKeptRevisions(db: Store) {
  const value = "x".repeat(1 << 20);
  for (let i = 0; i < 48; i++) await db.put("large", value);
  const { revision, compactedRevision } = await db.status();
  return compactedRevision > 0 ? revision - compactedRevision : "all";
}

const importSnapshot = (db: Store, bytes: number[]) =>
  db.importSnapshot(Uint8Array.from(bytes), { exactCopy: true });

/** Raises the format version in the last record of a log, and corrects that record's checksum. */
function withFutureLog(image: Image): Image {
  const name = Object.keys(image).find((name) => name.startsWith("log")) as string;
  const log = Buffer.from(image[name] ?? []);
  const record = log.subarray(log.lastIndexOf("cast"));
  record.writeUInt8(record.readUInt8(12) + 1, 12);

  let crc = ~0; // CRC-32C
  for (const byte of [...record.subarray(4, 8), ...record.subarray(12)]) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  record.writeInt32LE(~crc, 8);
  return { ...image, [name]: [...log] };
}

function expectUnknownVersion(error: string): void {
  expect(error).toMatch(/unknown|doesn't know/);
  expect(error).not.toMatch(/damage/i);
}

export function testStoredData(host: Host): void {
  const samples = path.join(repository, "testdata/stored");
  const list = (release: string, folder: string) => {
    const directory = path.join(samples, release, folder);
    return existsSync(directory) ? readdirSync(directory) : [];
  };

  for (const release of readdirSync(samples)) {
    const stores = list(release, "stores");
    const cases = stores
      .filter((name) => name !== "protected")
      .flatMap((name) => ["directory", "export"].map((kind) => ({ name, kind })));
    test.for(cases)(
      `the $kind of the store $name of ${release} opens whole and accepts writes`,
      async ({ name, kind }) => {
        const { directory, exported, contents } = readSample(release, name);
        await host.write(kind === "directory" ? directory : {});
        if (kind === "export") await host.run(importSnapshot, exported);

        const expected = expectedContents(contents);
        const { revision, compacted, keys, changes, leases } = expected;
        expect(await host.run(readContents, [changes.length])).toEqual(expected);

        await host.run((db) => db.put("zebra", "new"));
        const added = { key: btoa("zebra"), value: btoa("new"), version: 1, lease: "0" };
        Object.assign(added, { createRevision: revision + 1, modRevision: revision + 1 });
        expect(await host.run(readContents, [changes.length + 1])).toEqual({
          revision: revision + 1,
          compacted,
          keys: [...keys, added],
          changes: [...changes, added],
          leases,
        });
      },
    );

    test.for(list(release, "retention"))(
      `the history setting %s of ${release} stays in force`,
      async (name) => {
        await host.write(readImage(path.join(samples, release, "retention", name)));
        expect(await host.run(async (db) => (await db.get("color", { revision: 2 }))?.value)).toBe("red");

        // The setting "revisions" asks for 12, which are more than the default's 8 MiB. "age" keeps the last hour.
        const kept = await host.run(countKeptRevisions);
        if (name === "recent") expect(kept).toBeLessThan(12);
        else if (name === "revisions") expect(kept).toBeGreaterThanOrEqual(12);
        else expect(kept).toBe("all");
      },
    );

    if (!stores.includes("protected")) continue;
    test(`the store of ${release} with authentication stays protected`, async () => {
      const { directory, exported, contents } = readSample(release, "protected");
      await host.write(directory);
      expect(await host.run((db) => db.status())).toMatchObject({ revision: contents.revision });
      await expect(host.run((db) => db.list())).rejects.toThrow("user name is empty");

      await host.write({});
      await expect(host.run(importSnapshot, exported)).rejects.toThrow("authentication enabled");
    });
  }

  test("a directory of an unknown version is refused untouched", async () => {
    const image = withFutureLog(readSample("0.1", "open").directory);
    await host.write(image);
    const error = await host.run(async () => "opened").catch(String);
    expect(error).toContain("UnavailableError");
    expectUnknownVersion(error);
    expect(await host.read()).toEqual(image);
  });

  test.for(["castaway machine\n", "castaway store\n"])(
    "an export with an unknown version after %j is refused, and the store stays new",
    async (header) => {
      const { exported, contents } = readSample("0.1", "open");
      const version = Buffer.from(exported).indexOf(header) + header.length;
      await host.write({});
      const error = await host.run(importSnapshot, exported.with(version, 99)).then(() => "imported", String);
      expect(error).toContain("InvalidRequestError");
      expectUnknownVersion(error);

      await host.run(importSnapshot, exported);
      expect((await host.run(readContents, [0])).keys).toEqual(contents.keys);
    },
  );
}
