// The store's error messages are written for programmers, so users get advice that depends on the error's class.
import {
  DamagedError,
  InvalidRequestError,
  NoSpaceError,
  OutcomeUnknownError,
  UnavailableError,
} from "castaway/browser";

export function report(message: string): void {
  (document.querySelector("[role=status]") as HTMLElement).textContent = message;
}

export function reportFailure(action: string, error: unknown): void {
  console.error(error);
  if (error instanceof OutcomeUnknownError) report(`We tried to ${action}. Please check whether it worked.`);
  else report(`We couldn't ${action}. ${advise(error)}`);
}

function advise(error: unknown): string {
  if (error instanceof NoSpaceError) return "There isn't enough space on this device.";
  if (error instanceof InvalidRequestError) return "It's too large, damaged, or not meant for this app.";
  if (error instanceof DamagedError) return "The saved data is damaged.";
  if (error instanceof UnavailableError) return "If this continues, close this app's other tabs and reload.";
  return "Please reload the page.";
}
