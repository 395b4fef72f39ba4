import type { Json } from '../../history/history.ts';

/** What spreadsheets write in the languages of their users, always in capitals. */
const SPREADSHEETS: ReadonlyMap<string, boolean> = new Map([
  ...'WAHR VRAI VERDADERO VERO VERDADEIRO WAAR PRAWDA SANT SAND SANN TOSI PRAVDA IGAZ DOĞRU ИСТИНА'
    .split(' ')
    .map((word) => [word, true] as const),
  ...'FALSCH FAUX FALSO ONWAAR FAŁSZ FALSKT FALSK USANN EPÄTOSI NEPRAVDA HAMIS YANLIŞ ЛОЖЬ'
    .split(' ')
    .map((word) => [word, false] as const),
]);
const YES = ['true', 'yes', 'y', 't', '1'];
const NO = ['false', 'no', 'n', 'f', '0'];

/** TRUE and FALSE as a spreadsheet of any language has them; undefined for all else. */
export function truthOfSpreadsheet(text: string): boolean | undefined {
  return SPREADSHEETS.get(text);
}

/** What a field says that can only be true or false; undefined where that is neither. */
export function truthOf(value: Json): boolean | undefined {
  if (typeof value === 'boolean') return value;
  if (typeof value !== 'string' && typeof value !== 'number') return undefined;
  const word = String(value).trim().toLowerCase();
  if (YES.includes(word)) return true;
  return NO.includes(word) ? false : truthOfSpreadsheet(word.toUpperCase());
}
