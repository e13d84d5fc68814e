// An empty Node project in which the output of `npm pack` is installed.
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { castawayPath, install, repository } from "../install.ts";

export class Project {
  readonly root = mkdtempSync(path.join(tmpdir(), "castaway-node-"));

  /** `packages` are installed, and the files of the directory `sources` are copied. */
  constructor(packages: string[], sources?: URL) {
    if (sources) cpSync(sources, this.root, { recursive: true });
    install(this.root, ...packages);
  }

  /** Adds development dependencies of the package. Unlike an installation, that keeps the versions of its lock file. */
  link(...names: string[]): void {
    for (const name of names) {
      symlinkSync(path.join(repository, "wasm/npm/node_modules", name), this.path(`node_modules/${name}`));
    }
  }

  path(name: string): string {
    return path.join(this.root, name);
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  /** Runs a program to its end, and returns its output. It throws if the program fails. */
  run(program: string, ...args: string[]): string {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: this.root, encoding: "utf8" });
    if (status !== 0) throw new Error(`${program} has the status ${status}:\n${stdout}${stderr}`);
    return stdout;
  }

  /** Runs a script that has `open` in scope. */
  evaluate(script: string): string {
    return this.run("node", "--input-type=module", "-e", `import { open } from "castaway"; ${script}`);
  }

  start(program: string, ...args: string[]): ChildProcessWithoutNullStreams {
    return spawn(program, args, { cwd: this.root });
  }

  /** Starts `castaway serve`, and returns functions that send it a request and stop it. */
  async serve(dir: string) {
    const flags = ["--data-dir", dir, "--listen-client-urls", "http://127.0.0.1:0"];
    const server = this.start(castawayPath, "serve", ...flags);
    const exited = once(server, "exit");
    let log = "";
    for await (const line of createInterface(server.stderr)) {
      log += line;
      const url = line.match(/http:\/\/127\.0\.0\.1:[1-9]\d*/)?.[0];
      if (!url) continue;
      server.stderr.resume();
      return {
        request: async (method: string, body: object) =>
          (await fetch(`${url}/v3/kv/${method}`, { method: "POST", body: JSON.stringify(body) })).json(),
        stop: () => server.kill() && exited,
      };
    }
    throw new Error(log);
  }

  remove(): void {
    rmSync(this.root, { recursive: true });
  }
}
