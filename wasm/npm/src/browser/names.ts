// Maps the name of a store to its directory. Safari uses that as a real file name, so the disk's rules apply to it.
import { UnavailableError } from "../errors.ts";
import { storesDirectory } from "./handles.ts";

/** The longest file name on common file systems, in bytes. An encoded name is ASCII. */
const MAX_FILE_NAME = 255;

/** Lookups take turns, so that calls of `open` and `destroy` request their locks in the order they were made. */
let lastLookup: Promise<unknown> = Promise.resolve();

/**
 * Returns the directory of a store, from which its locks also take their names. That is the encoded name, unless the disk
 * ignores case and another store has taken it. `create` settles which store comes first.
 */
export function findDirectory(name: string, { create }: { create: boolean }): Promise<string> {
  const plain = encodeURIComponent(name).replaceAll(".", "%2E");
  // No encoded name has a plus sign. The number after it has a bit for each character that is a capital.
  const capitals = BigInt(`0b${name.replace(/[^A-Z]/g, "0").replace(/[A-Z]/g, "1")}`);
  const distinct = `${plain}+${capitals.toString(36)}`;

  const directory = lastLookup.then(async () => {
    if (await storedSpelling(distinct, false)) return distinct; // the other store may have been destroyed since
    if (!(await isTaken(plain, create))) return plain;
    return (await storedSpelling(distinct, create)) ?? distinct;
  });
  lastLookup = directory;
  return directory;
}

/** Opens or creates the result of `findDirectory`. */
export async function openDirectory(directory: string): Promise<FileSystemDirectoryHandle> {
  const stores = await storesDirectory();
  const handle = await stores.getDirectoryHandle(directory, { create: true }).catch((cause) => {
    if (directory.length <= MAX_FILE_NAME) throw cause;
    throw new UnavailableError(
      `the store's directory can't be opened (${cause}), probably because its name is too long for this browser: ` +
        `it has ${directory.length} characters after URL encoding, so choose one with at most ${MAX_FILE_NAME}`,
    );
  });

  // The store might have been destroyed and recreated since the lookup, in which case we hold the wrong locks.
  if (await isTaken(directory))
    throw new UnavailableError(
      "another tab has just created a store whose name differs only in case: open this one again",
    );
  return handle;
}

/** Reports whether the disk would mistake a directory for that of another store. */
export async function isTaken(directory: string, create = false): Promise<boolean> {
  return ((await storedSpelling(directory, create)) ?? directory) !== directory;
}

/** Returns a directory's name on a disk that ignores case, or undefined if it's missing or the disk is of another kind. */
async function storedSpelling(directory: string, create: boolean): Promise<string | undefined> {
  try {
    const stores = await storesDirectory();
    const root = await navigator.storage.getDirectory();
    await root.getDirectoryHandle("cAsTaWaY"); // this finds the stores' directory only if case is ignored
    await stores.getDirectoryHandle(directory, { create });
    for await (const name of stores.keys()) if (name.toLowerCase() === directory.toLowerCase()) return name;
  } catch {
    // Either case matters, the store doesn't exist, or the storage has failed, which its next use will report.
  }
  return undefined;
}
