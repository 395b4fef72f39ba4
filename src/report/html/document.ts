import { createHash } from 'node:crypto';
import type { PageData, SideBySide } from '../browser/data.ts';
import type { PageBundle } from './bundle.ts';

/**
 * The page as one file that asks nobody for anything. What a history holds is untrusted: it stands here as JSON in
 * which no tag can begin, and nothing runs but the program whose hash the policy names.
 */
export function pageDocument(data: PageData | SideBySide, { script, style }: PageBundle): string {
  const program = inElement(script);
  const looks = inElement(style);
  const policy = [
    "default-src 'none'",
    `script-src '${hashOf(program)}'`,
    `style-src '${hashOf(looks)}'`,
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  return [
    '<!doctype html>',
    '<html lang="en">',
    '<head>',
    '<meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="${policy}">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1">',
    '<meta name="color-scheme" content="light dark">',
    '<title>Gong</title>',
    `<style>${looks}</style>`,
    '</head>',
    '<body>',
    '<noscript>This page draws itself with a script. The same in words: summary.md</noscript>',
    `<script type="application/json" id="data">${jsonInElement(data)}</script>`,
    `<script>${program}</script>`,
    '</body>',
    '</html>',
    '',
  ].join('\n');
}

/** Nothing in it ends the element or begins a comment. */
function jsonInElement(data: PageData | SideBySide): string {
  return JSON.stringify(data).replaceAll('<', String.raw`\u003c`);
}

/** Of our own programs: a closing tag in a text would end the element. */
function inElement(text: string): string {
  return text
    .replaceAll(/<\/(script|style)/gi, String.raw`<\/$1`)
    .replaceAll('<!--', String.raw`\x3c!--`);
}

function hashOf(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`;
}
