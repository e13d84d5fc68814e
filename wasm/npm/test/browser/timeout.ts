/** The limit of any single wait in a browser test. It only ends tests that hang. */
export const stepTimeout = 180_000;
