import { Marked } from "../shared/prose";
import type { Experiment, Option } from "./text-types";

const keyword = (statement: string) => statement.split(" ")[0];

/** Returns those of `changes` that the control with these options is about. Two controls can share some. */
function changesOf(options: readonly Option[], changes: readonly string[]): string[] {
  const keywords = options.flatMap((o) => o.changes.map(keyword));
  return changes.filter((change) => keywords.includes(keyword(change)));
}

/** Returns `changes` after `option`, one of `options`, has been chosen. */
export function choose(options: readonly Option[], option: Option, changes: readonly string[]): string[] {
  const own = changesOf(options, changes);
  return [...changes.filter((change) => !own.includes(change)), ...option.changes];
}

/** Returns the option that `changes` select. If none has exactly those, it is the first that has any. */
export function chosen(options: readonly Option[], changes: readonly string[]): Option | undefined {
  const own = String(changesOf(options, changes));
  return options.find((o) => String(o.changes) === own) ?? options.find((o) => o.changes.length > 0);
}

interface ControlsProps {
  experiment: Experiment;
  changes: readonly string[];
  onChange: (changes: string[]) => void;
}

/** The switch between two rules, and the slider for a parameter. */
export function ExperimentControls({ experiment, changes, onChange }: ControlsProps) {
  const { rules, slider, values, plot } = experiment;
  const value = chosen(values, changes);
  const slide = (to: Option | undefined) => to && onChange(choose(values, to, changes));
  return (
    <div class="experiment">
      <fieldset>
        <legend class="visually-hidden">Rule</legend>
        {rules.map((rule) => (
          <label key={rule.label}>
            <input
              type="radio"
              name="rule"
              checked={rule === chosen(rules, changes)}
              onChange={() => onChange(choose(rules, rule, changes))}
            />
            <b class={rule.label === "Wrong" ? "wrong" : ""}>{rule.label}</b>
            <span>
              <Marked text={rule.text} />
            </span>
          </label>
        ))}
      </fieldset>
      {value && (
        <label class="slider">
          {slider} <b>{value.label}</b>
          <input
            type="range"
            max={values.length - 1}
            value={values.indexOf(value)}
            aria-valuetext={value.label}
            onInput={(event) => slide(values[event.currentTarget.valueAsNumber])}
          />
          {plot && <small>{`${plot}: ${value.percent} in 100 runs`}</small>}
        </label>
      )}
    </div>
  );
}

/** A bar for each value of the slider. */
export function Plot({ experiment, changes }: Omit<ControlsProps, "onChange">) {
  const { values, plot, slider } = experiment;
  return (
    <table class="plot">
      <thead>
        <tr>
          <th>{slider}</th>
          <th>{plot} in 100 runs</th>
        </tr>
      </thead>
      <tbody>
        {values.map((value) => (
          <tr key={value.label} class={value === chosen(values, changes) ? "chosen" : ""}>
            <td>{value.label}</td>
            <td>
              <svg aria-hidden="true">
                <rect width={`${value.percent}%`} height="100%" />
              </svg>
              {value.percent}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
