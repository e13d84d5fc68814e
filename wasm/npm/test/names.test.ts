// Store names on a mock of Safari's storage, which passes them to the disk as they are.
import { afterEach, expect, test, vi } from "vitest";
import { findDirectory, openDirectory } from "../src/browser/names.ts";

afterEach(() => void vi.unstubAllGlobals());

/** Installs a disk that ignores case and limits the length of a name. */
function stubDisk(...stored: string[]): void {
  const stores = {
    keys: () => stored,
    async getDirectoryHandle(name: string) {
      if (name.length > 255) throw new DOMException("The operation failed", "UnknownError");
      return { name };
    },
  };
  const getDirectory = async () => ({ getDirectoryHandle: async () => stores });
  vi.stubGlobal("navigator", { storage: { getDirectory } });
}

const open = async (name: string) => openDirectory(await findDirectory(name, { create: true }));

test("a name that is too long for the disk is explained", async () => {
  stubDisk();
  await expect(open("鍵".repeat(28))).resolves.toEqual({ name: "%E9%8D%B5".repeat(28) });
  await expect(open("鍵".repeat(29))).rejects.toThrow(/too long.*261 characters.*at most 255/);
});

test("a directory is opened only under the spelling that its locks use", async () => {
  stubDisk("Notes");
  await expect(open("Notes")).resolves.toEqual({ name: "Notes" });
  await expect(open("NOTES")).resolves.toEqual({ name: "NOTES+v" });
  await expect(open("notes")).resolves.toEqual({ name: "notes+0" });
  await expect(openDirectory("notes")).rejects.toThrow("differs only in case");
});
