import { type Browser, chromium, type Page } from 'playwright-core';
import { chromiumPath } from './needs.ts';

/** A page that a browser shows, with all that went wrong in it. */
export interface ShownPage extends AsyncDisposable {
  readonly page: Page;
  /** Errors of the console, exceptions, and requests to anywhere but the file itself. */
  readonly complaints: readonly string[];
}

/** A browser without a window; the tests' own machine is the only thing that it could reach. */
export async function openBrowser(): Promise<Browser> {
  // Whoever runs tests as root has no sandbox to offer.
  return chromium.launch({
    executablePath: chromiumPath() ?? '',
    args: ['--no-sandbox'],
    timeout: 240_000,
  });
}

/** Opens a file and waits until it has drawn itself. */
export async function show(browser: Browser, url: string): Promise<ShownPage> {
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  // A busy machine takes its time.
  page.setDefaultTimeout(240_000);
  const complaints: string[] = [];
  page.on('console', (message) => complaints.push(`${message.type()}: ${message.text()}`));
  page.on('pageerror', ({ message }) => complaints.push(message));
  page.on('request', (request) => {
    if (!request.url().startsWith(url)) complaints.push(`asks for ${request.url()}`);
  });
  await page.goto(url);
  // The charts draw in the first frame.
  await page.evaluate(
    'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
  );
  return { page, complaints, [Symbol.asyncDispose]: () => page.close() };
}
