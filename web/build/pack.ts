import { XzCompressor } from "@napi-rs/lzma";
import type { Plugin } from "vite";

/** The highest preset whose dictionary, which the browser has to allocate, is no larger than the engine. */
const preset = 7;

/**
 * Adds NAME.wasm.xz beside each module of the hosted site, because most static hosts compress only with gzip. That takes
 * a quarter of a minute and gains nothing on loopback, so `make play` and `castaway play` go without.
 */
export function packModules(): Plugin {
  return {
    name: "pack-modules",
    apply: (_, { mode }) => mode === "site",
    enforce: "post",
    async generateBundle(_, bundle) {
      const packing = Object.values(bundle).map(async (file) => {
        if (file.type !== "asset" || !file.fileName.endsWith(".wasm")) return;
        const compressor = new XzCompressor({ preset });
        const source = Buffer.concat([compressor.update(file.source), await compressor.finish()]);
        this.emitFile({ type: "asset", fileName: `${file.fileName}.xz`, source });
      });
      await Promise.all(packing);
    },
  };
}
