import type { ComponentChildren } from "preact";

// Icons are drawn here, so that they do not depend on the fonts of the machine.

/** A decorative icon. The surrounding text or label provides its accessible name. */
function Icon({ children }: { children: ComponentChildren }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
      {children}
    </svg>
  );
}

/** A check mark icon. */
export const Check = () => (
  <Icon>
    <path class="stroke" d="M3 8.5 6.5 12 13 4.5" />
  </Icon>
);

/** An × icon, for close buttons and violations. */
export const Cross = () => (
  <Icon>
    <path class="stroke" d="M4 4l8 8M12 4l-8 8" />
  </Icon>
);

/** A question mark icon, for help and for undecided verdicts. */
export const Question = () => (
  <Icon>
    <path class="stroke" d="M5 6a3 3 0 1 1 4 2.8c-.8.4-1 .8-1 1.7" />
    <circle cx="8" cy="13" r="1.2" />
  </Icon>
);

/** The icon of the play button. */
export const Play = () => (
  <Icon>
    <path d="M4 2.5v11l9.5-5.5z" />
  </Icon>
);

/** The icon of the pause button. */
export const Pause = () => (
  <Icon>
    <path d="M3.5 2.5h3v11h-3zM9.5 2.5h3v11h-3z" />
  </Icon>
);

/** The icon for seeking to the start of the run. */
export const ToStart = () => (
  <Icon>
    <path d="M2.5 3h2v10h-2zM13.5 3v10L5.5 8z" />
  </Icon>
);

/** The icon for stepping playback backward. */
export const StepBack = () => (
  <Icon>
    <path d="M10 3v10L3 8zM11.5 3h2v10h-2z" />
  </Icon>
);

/** The icon for stepping playback forward. */
export const StepForward = () => (
  <Icon>
    <path d="M6 3v10l7-5zM2.5 3h2v10h-2z" />
  </Icon>
);

/** The icon for a branch (alternative continuation) of a run, indented by its nesting `depth`. */
export function Fork({ depth }: { depth: number }) {
  const width = 6 + 8 * Math.min(4, depth);
  return (
    <svg class="icon" viewBox={`0 0 ${width} 16`} width={width} height="16" aria-hidden="true">
      <path class="stroke" d={`M${width - 12} 1v6q0 4 4 4h7m-3-3 3 3-3 3`} />
    </svg>
  );
}

/** A chevron that points right. */
export const Next = () => (
  <Icon>
    <path class="stroke" d="M6 3.5 10.5 8 6 12.5" />
  </Icon>
);

/** A chevron that points left. */
export const Previous = () => (
  <Icon>
    <path class="stroke" d="M10 3.5 5.5 8 10 12.5" />
  </Icon>
);

/** The icon of the undo button. */
export const Undo = () => (
  <Icon>
    <path class="stroke" d="M5.5 2.5 2.5 5.5l3 3M3 5.5h6a4 4 0 0 1 0 8H6" />
  </Icon>
);

/** The icon of the redo button. */
export const Redo = () => (
  <Icon>
    <path class="stroke" d="M10.5 2.5 13.5 5.5l-3 3M13 5.5H7a4 4 0 0 0 0 8h3" />
  </Icon>
);

/** The icon for seeking to the end of the run. */
export const ToEnd = () => (
  <Icon>
    <path d="M11.5 3h2v10h-2zM2.5 3v10l8-5z" />
  </Icon>
);

/** The three-dot icon of the main menu. */
export const Dots = () => (
  <Icon>
    <circle cx="3" cy="8" r="1.6" />
    <circle cx="8" cy="8" r="1.6" />
    <circle cx="13" cy="8" r="1.6" />
  </Icon>
);
