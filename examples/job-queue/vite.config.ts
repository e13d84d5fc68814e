import { defineConfig } from "vite";
import { VitePWA } from "vite-plugin-pwa";

export default defineConfig({
  plugins: [
    VitePWA({
      // By default, a new version waits until all tabs are closed.
      registerType: "autoUpdate",
      // The store's WebAssembly module is larger than the plugin's default limit of 2 MiB.
      workbox: { maximumFileSizeToCacheInBytes: 8 << 20 },
    }),
  ],
});
