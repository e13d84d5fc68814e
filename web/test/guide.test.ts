import { signal } from "@preact/signals";
import { describe, expect, it } from "vitest";
import type { Event } from "../src/engine/shell";
import { Guide } from "../src/terminal/guide";
import { linkedRecipe, type Recipe, type Step } from "../src/terminal/recipes";

/** The events of a command between its echo and the next prompt. */
const results = {
  success: [{ kind: "ended" }],
  FAILURE: [{ kind: "note", note: { failed: true } }, { kind: "ended" }],
  "exit status 1": [{ kind: "ended", status: 1 }],
  "an error in a pipe": [{ kind: "stderr" }, { kind: "ended" }],
  "an error of a job": [{ kind: "stderr", job: 1 }, { kind: "ended" }],
  "Ctrl-C": [{ kind: "stderr" }, { kind: "ended", status: 130 }],
} satisfies Record<string, Partial<Event>[]>;

/** Enters the recipe's first command, and returns what the guide types next and what has stopped it. */
function runFirstStep(recipe: Recipe, result: keyof typeof results) {
  const draft = signal("");
  const guide = new Guide(draft);
  guide.start(recipe);
  guide.onInput(draft.value);
  draft.value = "";
  for (const event of [{ kind: "echo" } as const, ...results[result], { kind: "ready" } as const])
    guide.onEvent({ job: 0, text: "", prompt: "$ ", ...event });
  return [draft.value, guide.view.value?.unexpected];
}

describe("a recipe", () => {
  it.each<[Step["expected"], keyof typeof results, string, string?]>([
    [undefined, "success", "second"],
    [undefined, "an error of a job", "second"],
    [undefined, "Ctrl-C", "first"],
    [undefined, "FAILURE", "", "failure"],
    [undefined, "exit status 1", "", "error"],
    [undefined, "an error in a pipe", "", "error"],
    ["failure", "FAILURE", "second"],
    ["failure", "exit status 1", "", "error"],
    ["error", "exit status 1", "second"],
    ["error", "success", "", "success"],
  ])("that expects %s and gets %s types '%s'", (expected, result, next, unexpected = undefined) => {
    const steps = () => [{ command: "first", ...(expected && { expected }) }, { command: "second" }];
    expect(runFirstStep({ title: "", steps }, result)).toEqual([next, unexpected]);
  });

  it("from a link continues after an error", () => {
    const recipe = linkedRecipe("run=first&run=second") as Recipe;
    expect(runFirstStep(recipe, "exit status 1")).toEqual(["second", undefined]);
  });
});
