// A stand-in for the origin private file system in WebKitGTK, which has no sync access handles, and no files at all under
// WebDriver. Safari has both. Web Locks, BroadcastChannel, workers, and the back/forward cache stay the browser's own.

/** What file-proxy.ts can do with a path. A failure has the name of a DOMException as its body. */
export type Operation = "find" | "create" | "list" | "remove" | "move" | "read" | "write";

/** Replaces `navigator.storage.getDirectory` in a page or a worker. It is sent as text, so it can't use imports. */
export function useRemoteFiles(): void {
  /** The path of a directory ends with a slash. */
  const urlOf = (operation: Operation, path: string) => `/files?${new URLSearchParams({ operation, path })}`;

  async function request(operation: Operation, path: string, body = ""): Promise<Response> {
    const response = await fetch(urlOf(operation, path), { method: "POST", body });
    if (!response.ok) throw new DOMException(path, await response.text());
    return response;
  }

  /** Resolves to a function that unlocks a file. As with a real access handle, the end of the worker does that too. */
  function lockFile(path: string): Promise<() => void> {
    return new Promise((resolve, reject) => {
      void navigator.locks.request(`files${path}`, { ifAvailable: true }, (lock) => {
        if (lock) return new Promise<void>((unlock) => resolve(unlock));
        return reject(new DOMException(path, "NoModificationAllowedError"));
      });
    });
  }

  async function openAccess(path: string) {
    const unlock = await lockFile(path);
    let bytes = await (await request("read", path)).bytes();
    let isSaved = true;

    const truncate = (size: number) => {
      const kept = bytes.subarray(0, size);
      bytes = new Uint8Array(size);
      bytes.set(kept);
      isSaved = false;
    };
    const flush = () => {
      if (isSaved) return;
      const upload = new XMLHttpRequest();
      upload.open("POST", urlOf("write", path), false);
      upload.send(bytes);
      isSaved = true;
    };
    return {
      truncate,
      flush,
      getSize: () => bytes.length,
      read(buffer: Uint8Array, { at }: { at: number }) {
        const part = bytes.subarray(at, at + buffer.length);
        buffer.set(part);
        return part.length;
      },
      write(buffer: Uint8Array, { at }: { at: number }) {
        if (at + buffer.length > bytes.length) truncate(at + buffer.length);
        bytes.set(buffer, at);
        isSaved = false;
        return buffer.length;
      },
      close() {
        flush();
        unlock();
      },
    };
  }

  function fileAt(parent: string, name: string) {
    let path = parent + name;
    return {
      kind: "file",
      name,
      getFile: async () => (await request("read", path)).blob(),
      createSyncAccessHandle: () => openAccess(path),
      async move(directory: { path: string }, newName: string) {
        await request("move", path, directory.path + newName);
        path = directory.path + newName;
      },
    };
  }

  function directoryAt(parent: string, name: string): object {
    const path = `${parent}${name}/`;
    const list = async (): Promise<string[]> => (await request("list", path)).json();
    const lookUp = (entry: string, options?: { create?: boolean }) =>
      request(options?.create ? "create" : "find", path + entry);
    return {
      kind: "directory",
      name,
      path,
      getFileHandle: (name: string, options?: object) => lookUp(name, options).then(() => fileAt(path, name)),
      getDirectoryHandle: (name: string, options?: object) =>
        lookUp(`${name}/`, options).then(() => directoryAt(path, name)),
      removeEntry: (name: string) => request("remove", path + name),
      async *keys() {
        for (const entry of await list()) yield entry.replace("/", "");
      },
      async *values() {
        for (const entry of await list())
          yield entry.endsWith("/") ? directoryAt(path, entry.slice(0, -1)) : fileAt(path, entry);
      },
    };
  }

  // WebKit can garbage collect `navigator.storage`, along with any property that we gave it.
  Object.assign(StorageManager.prototype, { getDirectory: async () => directoryAt("", "") });
}
