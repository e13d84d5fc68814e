// An origin private file system in memory, which charges its quota as Chromium does.

const MIN_CAPACITY = 1 << 20;

interface Quota {
  free: number;
}

export class FakeFile {
  readonly kind = "file";
  name: string;
  #parent: FakeDirectory;
  #size = 0;
  /** Its length is what the file takes of the quota. While the file is open, that grows to powers of two. */
  #bytes = new Uint8Array();

  constructor(parent: FakeDirectory, name: string) {
    this.#parent = parent;
    this.name = name;
  }

  async createSyncAccessHandle() {
    return {
      read: (buffer: Uint8Array, { at }: { at: number }) => {
        const bytes = this.#bytes.subarray(at, Math.min(this.#size, at + buffer.length));
        buffer.set(bytes);
        return bytes.length;
      },
      write: (buffer: Uint8Array, { at }: { at: number }) => {
        this.#resize(Math.max(this.#size, at + buffer.length));
        this.#bytes.set(buffer, at);
        return buffer.length;
      },
      truncate: (size: number) => this.#resize(size),
      getSize: () => this.#size,
      flush() {},
      close: () => this.setCapacity(this.#size),
    };
  }

  async getFile() {
    return { size: this.#size };
  }

  async move(parent: FakeDirectory, name: string): Promise<void> {
    await parent.removeEntry(name);
    this.#parent.entries.delete(this.name);
    parent.entries.set(name, this);
    [this.#parent, this.name] = [parent, name];
  }

  setCapacity(capacity: number): void {
    const { quota } = this.#parent;
    const growth = capacity - this.#bytes.length;
    if (growth > quota.free) throw new DOMException("no capacity", "QuotaExceededError");
    quota.free -= growth;

    const bytes = new Uint8Array(capacity);
    bytes.set(this.#bytes.subarray(0, capacity));
    this.#bytes = bytes;
  }

  #resize(size: number): void {
    if (size > this.#bytes.length) this.setCapacity(Math.max(MIN_CAPACITY, 2 ** Math.ceil(Math.log2(size))));
    this.#bytes.fill(0, size, this.#size);
    this.#size = size;
  }
}

export class FakeDirectory {
  readonly kind = "directory";
  readonly quota: Quota;
  readonly name: string;
  readonly entries = new Map<string, FakeFile | FakeDirectory>();

  constructor(quota: Quota, name = "") {
    this.quota = quota;
    this.name = name;
  }

  async getFileHandle(name: string) {
    if (!this.entries.has(name)) this.entries.set(name, new FakeFile(this, name));
    return this.entries.get(name) as FakeFile;
  }

  async getDirectoryHandle(name: string) {
    if (!this.entries.has(name)) this.entries.set(name, new FakeDirectory(this.quota, name));
    return this.entries.get(name) as FakeDirectory;
  }

  async removeEntry(name: string): Promise<void> {
    const entry = this.entries.get(name);
    if (entry?.kind === "file") entry.setCapacity(0);
    this.entries.delete(name);
  }

  async *keys() {
    yield* this.entries.keys();
  }

  async *values() {
    yield* this.entries.values();
  }
}
