/** Markup that is already safe and is not escaped again. */
export class SafeHtml {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

type TemplateValue = SafeHtml | string | number | null | undefined | readonly TemplateValue[];

const HTML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** A template tag that escapes every value except `Html`, because recorded data is untrusted. */
export function escapedHtml(
  strings: TemplateStringsArray,
  ...parts: readonly TemplateValue[]
): SafeHtml {
  return new SafeHtml(strings.map((text, i) => text + escapeTemplateValue(parts[i])).join(''));
}

function escapeTemplateValue(part: TemplateValue): string {
  if (part === null || part === undefined) return '';
  if (part instanceof SafeHtml) return part.text;
  if (typeof part === 'object') return part.map(escapeTemplateValue).join('');
  return String(part).replaceAll(/[&<>"']/g, (character) => HTML_ENTITIES[character] ?? '');
}
