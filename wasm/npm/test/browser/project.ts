// An empty Vite project without any configuration, in which the output of `npm pack` is installed.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import {
  build,
  createServer,
  type Plugin,
  type PreviewServer,
  preview,
  type UserConfig,
  type ViteDevServer,
} from "vite";
import { install, testArchive } from "../install.ts";

export interface Site {
  port: number;
  close(): Promise<void>;
}

function siteOf(server: PreviewServer | ViteDevServer): Site {
  return { port: Number(new URL(server.resolvedUrls?.local[0] ?? "").port), close: () => server.close() };
}

/** Vite's preview would compress the modules again for each request, which takes longer than compiling them. */
export const withoutCompression: Plugin = {
  name: "without-compression",
  configurePreviewServer(server) {
    server.httpServer.prependListener("request", (request) => delete request.headers["accept-encoding"]);
  },
};

export class Project {
  readonly root = mkdtempSync(path.join(tmpdir(), "castaway-vite-"));
  readonly #config = { root: this.root, configFile: false, logLevel: "warn" } as const;

  /** `sources` is a directory with an index.html, and `packages` are installed too. */
  constructor(sources = new URL("app", import.meta.url), packages: string[] = []) {
    cpSync(sources, this.root, { recursive: true });
    install(this.root, testArchive, ...packages);
  }

  async build(): Promise<void> {
    await build(this.#config);
  }

  /** Serves the result of `build`, as `vite preview` does. */
  async preview(): Promise<Site> {
    const server = await preview({
      ...this.#config,
      plugins: [withoutCompression],
      preview: { port: 0, host: "127.0.0.1", allowedHosts: true },
    });
    return siteOf(server);
  }

  /** Serves the sources, as `vite dev` does. `create` can be that of another release of Vite. */
  async develop(config: UserConfig = {}, create = createServer): Promise<Site> {
    const server = await create({ ...this.#config, ...config, server: { port: 0, host: "127.0.0.1" } });
    await server.listen();
    return siteOf(server);
  }

  remove(): void {
    rmSync(this.root, { recursive: true });
  }
}
