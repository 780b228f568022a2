import assert from "node:assert/strict";
import { STORIES } from "../site/stories.js";
import { pageTest, shownFingerprint, shows } from "./browser.js";

for (const story of STORIES) {
  pageTest(`the story "${story.title}" runs to its end, without and with its bug`, async (page) => {
    await page.goto("");
    await page.getByRole("link", { name: story.title }).click();
    const sentences = [...story.steps, ...story.withoutBug].map(([, sentence]) => sentence);
    assert.ok(2 <= story.steps.length && sentences.length <= 6);
    let before = 0;
    for (const sentence of sentences) {
      if (before > 0) await page.press("#next", "Enter");
      await shows(page, "#sentence", sentence);
      const time = await page.evaluate(() => cursorTime());
      assert.ok(before < time, "the picture moves with each step");
      before = time;
    }
    await shows(page, "#verdict", "no violation.");
    await page.getByRole("button", { name: "Add the bug" }).click();
    await shows(page, "#verdict", "no violation so far");
    await page.click("#next");
    await shows(page, "#sentence", story.withBug);
    await shows(page, "#verdict", `VIOLATION ${story.property}`);
    await page.check("#without-bug");
    await shows(page, "#verdict", "no violation");
  });
}

pageTest("the cluster shows two leaders on the two sides of a partition", async (page) => {
  await page.goto("#story=split-brain&step=2");
  for (const name of ["n1, leader", "n3, leader", "link n1 n2, up", "link n2 n3, cut"])
    await page.getByRole("img", { name }).waitFor({ state: "attached" });
});

pageTest("a story opens in the editor as the same run", async (page) => {
  await page.goto("#story=figure-8&bug&step=3");
  const fingerprint = await shownFingerprint(page);
  await page.click("#edit");
  await page.waitForURL(/#run=/);
  assert.equal(await shownFingerprint(page), fingerprint);
});
