// A component that writes as soon as the guide's hook gives it a store.
import { createElement, StrictMode, useEffect } from "react";
import { createRoot } from "react-dom/client";
import { useStore } from "./use-store.js";

let mounts = 0;

function Writer({ onWritten }) {
  const db = useStore("react");
  useEffect(() => void mounts++, []);
  useEffect(() => {
    if (db) onWritten(write(db));
  }, [db, onWritten]);
  return null;
}

async function write(db) {
  for (let i = 0; i < 10; i++) await db.put("k", "v");
  return { mounts, writes: (await db.get("k")).version };
}

const root = createRoot(document.body.appendChild(document.createElement("div")));

/** Replaces the component with a new one, and resolves once that has written. */
export function remount(key) {
  return new Promise((onWritten) => {
    root.render(createElement(StrictMode, { key }, createElement(Writer, { onWritten })));
  });
}
