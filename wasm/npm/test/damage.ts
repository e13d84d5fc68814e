// The test of package server's TestAnyLossOfFiles, for the file systems that the store has in JavaScript.
import { expect } from "vitest";

/** The files of a store, by their paths in its directory. */
export type Image = Record<string, number[]>;

/** One store on some file system. */
export interface Subject {
  /** Opens the store, puts the keys, closes it, and returns its files. */
  use(keys: string[], takesSnapshot: boolean): Promise<Image>;
  /** Replaces the store's files, opens it, and returns its keys or the name of the error. */
  openWith(image: Image): Promise<string>;
}

/** Changes files of a used store at random. It must then have all keys or be refused, unless it has become an older one. */
export async function checkAnyLoss(subject: Subject, rounds: number): Promise<void> {
  const images = [await subject.use(["a"], false), await subject.use(["b"], true)];
  const [middle, last] = [images[1] ?? {}, await subject.use(["c", "d"], false)];
  const names = Object.keys(Object.assign({}, ...images, last)).sort();
  expect(await subject.openWith(last)).toBe("a,b,c,d");
  expect(await subject.openWith({ ...last, "synced.json": middle["synced.json"] ?? [] })).toBe(
    "DamagedError",
  );

  let seed = 1;
  const random = (n: number) => {
    seed = (seed * 48271) % 2147483647;
    return seed % n;
  };

  for (let round = 0; round < rounds; round++) {
    const damaged: Image = {};
    for (const name of names) {
      const data = last[name];
      const changes = [
        undefined,
        [],
        data?.slice(0, random(data.length + 1)),
        ...images.map((old) => old[name]),
      ];
      const changed = random(4) === 0 ? changes[random(changes.length)] : data;
      if (changed) damaged[name] = changed;
    }

    const allowed = ["a,b,c,d", "DamagedError"];
    for (const [i, old] of images.entries()) {
      const hasOldMarker = String(damaged["synced.json"]) === String(old["synced.json"]);
      if (hasOldMarker && !Object.keys(damaged).some((name) => name in last && !(name in old))) {
        allowed.push(["a", "a,b"][i] ?? "");
      }
    }
    expect(allowed, `round ${round}`).toContain(await subject.openWith(damaged));
  }
}

/** Gives a store the log of another one, which has the same length. The store must be refused. */
export async function checkForeignLog(subject: Subject): Promise<void> {
  const createStore = async (key: string) => {
    expect(await subject.openWith({})).toBe("");
    return subject.use([key], false);
  };
  const [ours, theirs] = [await createStore("a"), await createStore("b")];

  const theirLog = Object.entries(theirs).filter(([name]) => name.startsWith("log"));
  expect(await subject.openWith({ ...ours, ...Object.fromEntries(theirLog) })).toBe("DamagedError");
}
