import { defineConfig } from "vite";
import { VitePWA } from "vite-plugin-pwa";

export default defineConfig({
  // The store's WebAssembly module is larger than the plugin's default limit of 2 MiB.
  plugins: [VitePWA({ workbox: { maximumFileSizeToCacheInBytes: 8 << 20 } })],
});
