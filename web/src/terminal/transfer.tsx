import { useRef } from "preact/hooks";
import { useModal } from "../shared/dialog";
import type { Snapshots } from "./snapshots";

/** The buttons that save the store as a snapshot file, and load one. */
export function TransferButtons({ snapshots }: { snapshots: Snapshots }) {
  const picker = useRef<HTMLInputElement>(null);
  const choose = async (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) await snapshots.load(file);
    input.value = ""; // so that the same file can be chosen again
  };
  return (
    <>
      <button type="button" class="text-button" onClick={() => void snapshots.download()}>
        Download
      </button>
      <button type="button" class="text-button" onClick={() => picker.current?.click()}>
        Load
      </button>
      <input ref={picker} type="file" hidden onChange={(event) => void choose(event.currentTarget)} />
    </>
  );
}

/** The way out of a dialog that is about to delete the keys. */
export function DownloadFirst({ snapshots }: { snapshots: Snapshots }) {
  return (
    <button type="button" class="text-button" onClick={() => void snapshots.download()}>
      Download them first
    </button>
  );
}

/** Asks before a snapshot replaces a store that has been written to. */
export function ReplaceDialog({ snapshots }: { snapshots: Snapshots }) {
  const offered = snapshots.offered.value;
  const dialog = useModal(offered !== null);
  const close = () => {
    snapshots.offered.value = null;
  };
  return (
    <dialog ref={dialog} aria-labelledby="replace" onClose={close}>
      <form method="dialog">
        <h2 id="replace">Replace the store?</h2>
        <p>
          Loading {offered?.name} deletes your current keys, their history, and all leases.{" "}
          <DownloadFirst snapshots={snapshots} />
        </p>
        <div>
          <button type="submit" autofocus>
            Keep it
          </button>
          <button
            type="submit"
            class="danger"
            onClick={() => offered && void snapshots.load(offered, { replace: true })}
          >
            Replace it
          </button>
        </div>
      </form>
    </dialog>
  );
}
