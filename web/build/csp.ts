import { createHash } from "node:crypto";
import type { Plugin } from "vite";

// The playground loads only its own scripts and styles, and connects to no other host.
const policy = (scripts: string[], styles: string[]) =>
  [
    "default-src 'none'",
    ["script-src 'self' 'wasm-unsafe-eval'", ...scripts].join(" "),
    "worker-src 'self'",
    ["style-src 'self'", ...styles].join(" "),
    "font-src data:",
    "img-src 'self' data: blob:",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types castaway",
  ].join("; ");

/** Returns the CSP hashes of a page's inline scripts or styles. */
function hashes(html: string, tag: "script" | "style"): string[] {
  return [...html.matchAll(new RegExp(`<${tag}>([^]*?)</${tag}>`, "g"))].map(
    ([, code = ""]) => `'sha256-${createHash("sha256").update(code).digest("base64")}'`,
  );
}

/** Puts the policy into the built page; the development server injects scripts of its own. */
export function contentSecurityPolicy(): Plugin {
  return {
    name: "content-security-policy",
    apply: "build",
    transformIndexHtml: {
      order: "post",
      handler: (html) => {
        const content = policy(hashes(html, "script"), hashes(html, "style"));
        // The charset declaration must come first.
        const first = '<meta charset="utf-8" />';
        if (!html.includes(first)) throw new Error(`a page has no ${first}`);
        return html.replace(
          first,
          () => `${first}\n    <meta http-equiv="Content-Security-Policy" content="${content}" />`,
        );
      },
    },
  };
}
