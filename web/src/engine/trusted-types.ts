// In browsers that support Trusted Types, the Content Security Policy only allows trusted script URLs.

/** The subset of the browser's TrustedTypePolicy that this file uses. */
interface TrustedTypePolicy {
  createScriptURL(url: string): string;
}

/** The subset of window.trustedTypes that this file uses. */
interface TrustedTypePolicyFactory {
  createPolicy(name: string, rules: TrustedTypePolicy): TrustedTypePolicy;
}

/** The browser's Trusted Types API; undefined where it is not supported. */
const factory = (globalThis as { trustedTypes?: TrustedTypePolicyFactory }).trustedTypes;

/** A Trusted Types policy that accepts any script URL, so it must only be given our own. */
const policy = factory?.createPolicy("castaway", { createScriptURL: (url) => url });

/** Marks the URL of one of our own scripts as trusted. */
export function trustedScriptUrl(url: string): string {
  return policy ? policy.createScriptURL(url) : url;
}
