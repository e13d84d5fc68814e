import hljs from "highlight.js/lib/core";
import bash from "highlight.js/lib/languages/bash";
import diff from "highlight.js/lib/languages/diff";
import go from "highlight.js/lib/languages/go";
import javascript from "highlight.js/lib/languages/javascript";
import json from "highlight.js/lib/languages/json";
import markdown from "highlight.js/lib/languages/markdown";
import python from "highlight.js/lib/languages/python";
import typescript from "highlight.js/lib/languages/typescript";
import xml from "highlight.js/lib/languages/xml";
import yaml from "highlight.js/lib/languages/yaml";
import { escapeHtml } from "../subpages.ts";
import { labUrl } from "./lab-link.ts";

const grammars = { diff, go, javascript, json, markdown, python, typescript, xml, yaml };
for (const [name, grammar] of Object.entries(grammars)) {
  hljs.registerLanguage(name, grammar);
}
hljs.registerAliases("jsonl", { languageName: "json" });

// Bash's grammar would colour the `test` of `go test`. The program and its flags say more about a command line.
hljs.registerLanguage("bash", () => {
  const grammar = bash(hljs);
  const program = { scope: "title", match: /(?<!\\\n)^[a-z.][\w./-]*(?= |$)/ };
  const flag = { scope: "attr", match: /(?<= )--?[a-zA-Z][\w.-]*/ };
  return { ...grammar, keywords: [], contains: [program, flag, ...grammar.contains] };
});

// A statement is known by its position, so there is no list of keywords to keep in step with the parser.
hljs.registerLanguage("scenario", () => ({
  aliases: ["task"],
  contains: [
    { scope: "comment", match: /^ *#.*/ },
    { scope: "keyword", match: /^ *[a-z][\w-]*/ },
    { scope: "title", match: /(?<=^(?:with )?at \S+ +)[a-z-]+/ },
    { scope: "string", match: /\B'[^'\n]*'|"(?:\\.|[^"\\\n])*"/ },
    { scope: "attr", match: /\bS\d+\b/ },
    { scope: "number", match: /\b\d+(?:\.\d+)?[a-zA-Z%]*/ },
  ],
}));

/** Whether a language, or a file name's extension, can be highlighted. */
export const isLanguage = (name: string) => hljs.getLanguage(name) !== undefined;

/** A command after its prompt, with the lines that continue it, and its here-document. */
const promptedCommand = /^\$ ((?:.*[\\|]\n)*(?:.*<<-? ?['"]?(\w+).*\n(?:.*\n)*?\2$|.*))/gm;

/** Returns the HTML of a highlighted block of code, with its buttons. */
export function codeBlock(code: string, language: string): string {
  const html = language === "console" ? highlightSession(code) : highlight(code, language);
  const isRunnable = language === "scenario" && code.startsWith("castaway 1\n");
  return [
    '<div class="code"><div class="code-bar">',
    `<span>${escapeHtml(language)}</span>`,
    isRunnable ? `<a href="${labUrl(`${code}\n`)}">Open in the lab</a>` : "",
    '<button type="button" class="copy" aria-live="polite">Copy</button>',
    `</div><pre tabindex="0"><code>${html}</code></pre></div>\n`,
  ].join("");
}

function highlight(code: string, language: string): string {
  return isLanguage(language) ? hljs.highlight(code, { language }).value : escapeHtml(code);
}

function highlightSession(session: string): string {
  let html = "";
  let end = 0;
  for (const { 0: whole, 1: command = "", index } of session.matchAll(promptedCommand)) {
    html += escapeHtml(session.slice(end, index));
    html += `<span class="prompt">$ </span><span class="command">${highlight(command, "bash")}</span>`;
    end = index + whole.length;
  }
  return html + escapeHtml(session.slice(end));
}
