import { signal } from "@preact/signals";
import type { Cause } from "../../engine/types";

/**
 * The violation that is being explained, or null. The timeline highlights its operations, the stage
 * highlights its members, and a banner between them describes it.
 */
export const highlightedViolation = signal<Cause | null>(null);
