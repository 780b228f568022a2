// The line that shows progress and errors.

import { Cancelled } from "./simulator.js";

export function showStatus(text, className = "") {
  Object.assign(byId("status"), { textContent: text, className });
  // On a phone it may be below the screen.
  if (className === "error") byId("status").scrollIntoView({ block: "nearest" });
}

export function showError(error) {
  if (!(error instanceof Cancelled)) showStatus(error.message, "error");
}

// Adds a listener whose errors are shown to the user.
export function listen(id, type, listener) {
  byId(id).addEventListener(type, async (event) => {
    try {
      await listener(event);
    } catch (error) {
      showError(error);
    }
  });
}
