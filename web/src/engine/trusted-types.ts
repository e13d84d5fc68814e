// In browsers that support Trusted Types, the Content Security Policy only allows trusted script URLs.

interface TrustedTypePolicy {
  createScriptURL(url: string): string;
}

interface TrustedTypePolicyFactory {
  createPolicy(name: string, rules: TrustedTypePolicy): TrustedTypePolicy;
}

const factory = (globalThis as { trustedTypes?: TrustedTypePolicyFactory }).trustedTypes;

const policy = factory?.createPolicy("castaway", { createScriptURL: (url) => url });

/** Marks the URL of one of our own scripts as trusted. */
export function trustedScriptUrl(url: string): string {
  return policy ? policy.createScriptURL(url) : url;
}
