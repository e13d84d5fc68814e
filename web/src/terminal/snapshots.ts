import { signal } from "@preact/signals";
import { InvalidRequestError } from "../../../wasm/npm/src/errors.ts";
import type { Store } from "../../../wasm/npm/src/store.ts";
import { downloadBlob } from "../shared/download";
import { checkSnapshot, reasonOf } from "./node";

/** A file with a valid snapshot. */
export interface Snapshot {
  name: string;
  bytes: Uint8Array;
}

interface Host {
  /** Returns the running node's store, or throws. */
  store(): Store;
  /** Deletes the store and starts an empty node, or throws. */
  empty(): Promise<void>;
  notice(text: string): void;
}

const fileName = "castaway.snapshot";

/** Every file from Download starts with this text. */
const signature = "castaway machine";

const isFromDownload = (bytes: Uint8Array) =>
  new TextDecoder().decode(bytes.subarray(0, signature.length)) === signature;

const otherFileReason =
  "it didn’t come from this page’s Download button. If it’s from " +
  "“etcdctl snapshot save”, open it on your computer with “castaway restore”";

const saveFile = (bytes: Uint8Array<ArrayBuffer>) => downloadBlob(fileName, new Blob([bytes]));

/** Downloads the store as a snapshot file, and loads such files. */
export class Snapshots {
  /** The snapshot that's waiting for permission to replace the store. */
  readonly offered = signal<Snapshot | null>(null);
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  async download(): Promise<void> {
    try {
      saveFile(await this.#host.store().exportSnapshot());
      this.#host.notice(`Downloaded all keys, their history, and the leases as ${fileName}.`);
    } catch (error) {
      this.#host.notice(`The store can’t be downloaded: ${reasonOf(error)}.`);
    }
  }

  /** Loads a file into an unused store. If the store has been written to, the file becomes `offered` instead. */
  async load(file: File): Promise<void> {
    const { name } = file;
    let snapshot: Snapshot | undefined;
    try {
      const bytes = new Uint8Array(await file.arrayBuffer());
      if (!isFromDownload(bytes)) throw new Error(otherFileReason);
      await checkSnapshot(bytes);
      snapshot = { name, bytes };
      await this.#host.store().importSnapshot(bytes);
      this.#host.notice(`Loaded ${name}.`);
    } catch (error) {
      if (snapshot && error instanceof InvalidRequestError) this.offered.value = snapshot;
      else this.#host.notice(`${name} can’t be loaded: ${reasonOf(error)}.`);
    }
  }

  /** Replaces the store. If that fails halfway, the visitor gets the old data back, as a file if necessary. */
  async replace({ name, bytes }: Snapshot): Promise<void> {
    const host = this.#host;
    let old: Uint8Array<ArrayBuffer> | undefined;
    try {
      old = await host.store().exportSnapshot();
      await host.empty();
      await host.store().importSnapshot(bytes);
      host.notice(`Loaded ${name}.`);
    } catch (error) {
      host.notice(`${name} can’t be loaded: ${reasonOf(error)}.`);
      if (old) await this.#restore(old);
    }
  }

  async #restore(old: Uint8Array<ArrayBuffer>): Promise<void> {
    try {
      await this.#host.store().importSnapshot(old);
    } catch {
      saveFile(old);
      this.#host.notice(`Your previous data has been downloaded as ${fileName}.`);
    }
  }
}
