// The browser's part of eng/pictures. The link of the page comes on the standard input, because it is a secret.
const { readFileSync } = require("node:fs");
const { launch } = require("puppeteer-core");

async function capture(executablePath, folder, report) {
  const args = ["--no-sandbox", "--ignore-certificate-errors", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"];
  const browser = await launch({ executablePath, args, defaultViewport: { width: 1200, height: 760 } });
  try {
    const page = await browser.newPage();
    await page.goto(readFileSync(0, "utf8").trim());
    await page.waitForSelector("#live");
    if (!report) {
      await Promise.all([page.waitForNavigation(), page.click("a[href='./raft']")]);
      await page.screenshot({ path: `${folder}/raft.png` });
      return;
    }
    // The five nodes fill only the top of the window.
    await page.screenshot({ path: `${folder}/page.png`, clip: { x: 0, y: 0, width: 1200, height: 354 } });
    await page.goto(`file://${report}`);
    await page.screenshot({ path: `${folder}/chaos.png` });
  } finally {
    await browser.close();
  }
}

capture(...process.argv.slice(2));
