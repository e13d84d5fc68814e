import { signal } from "@preact/signals";
import { NotNewError } from "../../../wasm/npm/src/decode.ts";
import type { Store } from "../../../wasm/npm/src/store.ts";
import { downloadBlob } from "../shared/download";
import { reasonOf } from "./node";

interface Host {
  /** Returns the running node's store, or throws. */
  store(): Store;
  notice(text: string): void;
  /** Shows a notice in the other tabs that share the store. */
  noticeElsewhere(text: string): void;
}

const fileName = "castaway.snapshot";

/** Every file from Download starts with this text. */
const signature = "castaway machine";

const raisedRevisions = " Its revisions now follow those of the old data, so none is used twice.";

const otherFileReason =
  "it didn’t come from this page’s Download button. If it’s from " +
  "“etcdctl snapshot save”, open it on your computer with “castaway restore”";

/** Downloads the store as a snapshot file, and loads such files. */
export class Snapshots {
  /** The snapshot that's waiting for permission to replace the store. */
  readonly offered = signal<File | null>(null);
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  async download(): Promise<void> {
    try {
      downloadBlob(fileName, new Blob([await this.#host.store().exportSnapshot()]));
      this.#host.notice(`Downloaded all keys, their history, and the leases as ${fileName}.`);
    } catch (error) {
      this.#host.notice(`The store can’t be downloaded: ${reasonOf(error)}.`);
    }
  }

  /** Loads a file. Without `replace`, a store that has been written to is left alone, and the file becomes `offered`. */
  async load(file: File, { replace } = { replace: false }): Promise<void> {
    try {
      if ((await file.slice(0, signature.length).text()) !== signature) throw new Error(otherFileReason);
      await this.#host.store().importSnapshot(file, { replace, exactCopy: !replace });
      this.#host.notice(`Loaded ${file.name}.${replace ? raisedRevisions : ""}`);
      this.#host.noticeElsewhere(`Another tab has replaced the store with ${file.name}.`);
    } catch (error) {
      if (error instanceof NotNewError) this.offered.value = file;
      else this.#host.notice(`${file.name} can’t be loaded: ${reasonOf(error)}.`);
    }
  }
}
