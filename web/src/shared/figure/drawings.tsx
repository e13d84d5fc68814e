// The small pictures that the figures of both tracks share.
import type { ComponentChild } from "preact";

/** Pictures of the lessons' lunches, about 32 pixels wide. */
export const dishes: Record<string, () => ComponentChild> = {
  pizza: () => (
    <>
      <path d="M-13-9Q0-16 13-9L0 17z" fill="#fbe2a0" />
      <path d="M-15-11Q0-20 15-11L13-6Q0-13-13-6z" fill="#dc9c4e" />
      <circle cx="-4" cy="-3" r="2.4" fill="#cf5546" />
      <circle cx="4.5" cy="-2" r="2" fill="#cf5546" />
      <circle cy="6" r="2" fill="#cf5546" />
    </>
  ),
  sushi: () => (
    <>
      <path d="M-15-6V7C-15 17 15 17 15 7V-6z" fill="#2f4a3c" />
      <ellipse cy="-6" rx="15" ry="9" fill="#fff" />
      <ellipse cy="-6" rx="7" ry="4" fill="#f08a6c" />
    </>
  ),
  tacos: () => (
    <>
      <path d="M-17 7q-4-8 3-10q0-9 8-7q6-7 12 0q8-2 8 7q7 2 3 10z" fill="#7fb069" />
      <path d="M-16 12a16 18 0 0 1 32 0z" fill="#f3c969" />
    </>
  ),
  salad: () => (
    <>
      <path d="M-14 1q-5-10 4-11q3-8 10-3q8-5 10 3q9 1 4 11z" fill="#7fb069" />
      <circle cx="4" cy="-5" r="3" fill="#cf5546" />
      <path d="M-16 1H16a16 14 0 0 1-32 0z" fill="#fff" />
    </>
  ),
  ramen: () => (
    <>
      <path d="M-12 1a12 9 0 0 1 24 0z" fill="#fbe2a0" />
      <path d="M0-3 11-17M4-2 16-13" />
      <path d="M-16 1H16a16 14 0 0 1-32 0z" fill="#cf5546" />
    </>
  ),
  bagels: () => (
    <path d="M-16 0a16 14 0 1 0 32 0a16 14 0 1 0-32 0M-5 0a5 4 0 1 1 10 0a5 4 0 1 1-10 0" fill="#dc9c4e" />
  ),
};

/** A picture such as a dish, outside an SVG figure. It is as large as the font. */
export function Drawing({ children }: { children: ComponentChild }) {
  return (
    <svg class="f-drawing f-dish" viewBox="-18 -18 36 36" aria-hidden="true">
      {children}
    </svg>
  );
}

const eyes = "M-6-6v3M6-6v3";

const expressions = {
  calm: `${eyes}M-5 5Q0 8 5 5`,
  happy: `${eyes}M-7 3Q0 12 7 3`,
  harmed: `${eyes}M-6 8Q0 2 6 8`,
  paused: "M-10-3q3 3 6 0M4-3q3 3 6 0M-2 8h4",
  crashed: "M-9-7l5 5m0-5l-5 5M4-7l5 5m0-5l-5 5M-5 8h10",
};

/** A person's face in the colour --tone, outside an SVG figure. It is as large as the font. */
export function Face({ mood = "calm" }: { mood?: keyof typeof expressions }) {
  return (
    <svg class="f-drawing f-face" viewBox="-20 -20 40 40" aria-hidden="true">
      <circle r="18" />
      <path d={expressions[mood]} />
    </svg>
  );
}
