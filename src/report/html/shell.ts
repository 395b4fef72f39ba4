import { createHash } from 'node:crypto';
import { SafeHtml, escapedHtml } from './html.ts';
import type { PageData, SideBySideData } from '../browser/data.ts';
import type { BundledScriptAndStyle } from './bundle.ts';

export interface HtmlPage {
  readonly title: string;
  /** Trusted CSS to embed. */
  readonly style: string;
  /** Trusted JavaScript, which runs after the body is parsed. */
  readonly script?: string;
  readonly body: SafeHtml;
}

/**
 * Renders a complete HTML document. The page loads nothing else, and its content security policy
 * allows only its style and its script, by their hashes.
 */
export function renderHtmlPage({ title, style, script, body }: HtmlPage): string {
  const code = script === undefined ? undefined : escapeScriptOrStyle(script);
  // Only the pages of `gong serve` have forms. Recorded text cannot open one, because it is escaped.
  const formAction = body.text.includes('<form') ? 'self' : 'none';
  const styleTags = renderCspAndStyle(escapeScriptOrStyle(style), code, formAction);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
${styleTags}
${escapedHtml`<title>${title}</title>`.text}
</head>
<body>
${body.text}
${code === undefined ? '' : `<script>${code}</script>\n`}</body>
</html>
`;
}

/** Returns the source expression that allows an inline script or style in a policy. */
export function cspHashSource(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

/** The policy is not escaped, because `gong serve` copies it from the page into a header. */
function renderCspAndStyle(
  css: string,
  code: string | undefined,
  formAction: 'self' | 'none',
): string {
  const scripts = code === undefined ? '' : `script-src ${cspHashSource(code)}; `;
  const policy = `default-src 'none'; ${scripts}style-src ${cspHashSource(css)}; base-uri 'none'; form-action '${formAction}'`;
  return `<meta http-equiv="Content-Security-Policy" content="${policy}">\n<style>${css}</style>`;
}

/** Escapes closing tags and comment openers, which would end a script or style element early. */
function escapeScriptOrStyle(text: string): string {
  return text
    .replaceAll(/<\/(script|style)/gi, String.raw`<\/$1`)
    .replaceAll('<!--', String.raw`\x3c!--`);
}

/** Renders a self-contained page whose script draws the embedded data. */
export function renderScriptedPage(
  data: PageData | SideBySideData,
  bundle: BundledScriptAndStyle,
): string {
  // SAFETY: history data is untrusted. Without a `<`, it cannot end the element or open a tag.
  const json = JSON.stringify(data).replaceAll('<', String.raw`\u003c`);
  const body = new SafeHtml(
    '<noscript>This page requires JavaScript. See summary.md for a text version.</noscript>\n' +
      `<script type="application/json" id="data">${json}</script>`,
  );
  return renderHtmlPage({ title: 'Gong', ...bundle, body });
}
