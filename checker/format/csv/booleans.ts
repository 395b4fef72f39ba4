import type { Json } from '../../history/history.ts';

/** TRUE and FALSE in localized spreadsheets, which always use capitals. */
const LOCALIZED_BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ...'WAHR VRAI VERDADERO VERO VERDADEIRO WAAR PRAWDA SANT SAND SANN TOSI PRAVDA IGAZ DOĞRU ИСТИНА'
    .split(' ')
    .map((word) => [word, true] as const),
  ...'FALSCH FAUX FALSO ONWAAR FAŁSZ FALSKT FALSK USANN EPÄTOSI NEPRAVDA HAMIS YANLIŞ ЛОЖЬ'
    .split(' ')
    .map((word) => [word, false] as const),
]);
const TRUE_SPELLINGS = ['true', 'yes', 'y', 't', '1'];
const FALSE_SPELLINGS = ['false', 'no', 'n', 'f', '0'];

/** Parses a localized TRUE or FALSE; undefined for any other text. */
export function parseLocalizedBoolean(text: string): boolean | undefined {
  return LOCALIZED_BOOLEANS.get(text);
}

/** Parses a boolean field, accepting yes/no and 1/0; undefined for any other value. */
export function parseBoolean(value: Json): boolean | undefined {
  if (typeof value === 'boolean') return value;
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  const word = String(value).trim().toLowerCase();
  if (TRUE_SPELLINGS.includes(word)) return true;
  return FALSE_SPELLINGS.includes(word) ? false : parseLocalizedBoolean(word.toUpperCase());
}
