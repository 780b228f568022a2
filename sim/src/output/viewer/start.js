// The start of a page that contains its run. The address follows the cursor, so that it is a link to that moment.

showRun(JSON.parse(byId("run").textContent), location.hash.slice(1));
document.title = isHistory() ? run.scenario : `${run.scenario} · seed ${run.seed}`;
window.addEventListener("hashchange", () => showFragment(location.hash.slice(1)));

// Browsers limit how often the address may change, and a key that is held down would exceed that.
let addressTimer = 0;
document.addEventListener("cursorchange", () => {
  clearTimeout(addressTimer);
  addressTimer = setTimeout(() => history.replaceState(null, "", "#" + fragment()), 300);
});
