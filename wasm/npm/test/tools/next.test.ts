// Follows the section on Next.js in examples/javascript/README.md.
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test, vi } from "vitest";
import { repository, testArchive } from "../install.ts";
import { Project } from "../node/project.ts";
import { tools } from "./versions.ts";

vi.stubEnv("NEXT_TELEMETRY_DISABLED", "1");
vi.stubEnv("NODE_ENV", undefined);

const NEXT = "node_modules/.bin/next";

const guide = readFileSync(path.join(repository, "examples/javascript/README.md"), "utf8");
const readVisits = `(await (await store()).get("visits")).value`;
const files: Record<string, string> = {
  ...Object.fromEntries(
    [...guide.matchAll(/^```jsx\n\/\/ (\S+)(.*?)^```/gms)].map((match) => match.slice(1)),
  ),
  "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
  "app/page.js": `import { store } from "./store";
    export default async () => <p>{${readVisits}}</p>;`,
  "app/read/[id]/route.js": `import { edition, store } from "../../store";
    export const GET = async () => new Response(edition + ${readVisits});`,
};

/** Runs a server of Next.js while `use` sends it requests. */
async function withServer(
  project: Project,
  args: string[],
  use: (request: (path: string, method?: string) => Promise<string>) => Promise<void>,
): Promise<void> {
  const server = project.start(NEXT, ...args, "--hostname", "127.0.0.1", "--port", "0");
  const exited = once(server, "exit");
  server.stderr.pipe(process.stderr);
  try {
    let url: string | undefined;
    for await (const line of createInterface(server.stdout)) {
      url = line.match(/http:\/\/127\.0\.0\.1:\d+/)?.[0];
      if (url) break;
    }
    server.stdout.resume();
    await use(async (path, method = "GET") => (await fetch(url + path, { method })).text());
  } finally {
    server.kill();
    await exited;
  }
}

test.for(["--turbopack", "--webpack"])("routes and a page share a store: %s", async (bundler) => {
  const project = new Project([testArchive, ...tools.next, ...tools.react]);
  onTestFinished(() => project.remove());
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(project.path(name)), { recursive: true });
    project.write(name, text);
  }
  const edit = (edition: string) =>
    project.write("app/store.js", `${files["app/store.js"]} export const edition = "${edition} ";`);

  edit("first");
  await withServer(project, ["dev", bundler], async (request) => {
    expect(await request("/visit", "POST")).toBe("1");
    expect(await request("/read/1")).toBe("first 1");
    expect(await request("/")).toContain("<p>1</p>");

    edit("second");
    await expect.poll(() => request("/read/1"), { timeout: 600_000 }).toBe("second 1");
    expect(await request("/visit", "POST")).toBe("2");
    expect(await request("/")).toContain("<p>2</p>");
  });

  project.run(NEXT, "build", bundler);
  await withServer(project, ["start"], async (request) => {
    expect(await request("/visit", "POST")).toBe("3");
    expect(await request("/read/1")).toBe("second 3");
    expect(await request("/")).toContain("<p>3</p>");
  });
});
