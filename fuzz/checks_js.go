package fuzz

// FullChecks is false in the browser, which searches only for injected bugs.
const FullChecks = false
