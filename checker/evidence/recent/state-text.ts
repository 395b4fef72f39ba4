import type { Json } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import type { Model } from '../../models/model.ts';
import { truncateText } from '../../models/register.ts';
import type { ShownState } from '../../verdict.ts';
import type { Phrases } from '../phrases.ts';

const TEXT_LENGTH_MAX = 200;
/** A longer state is shown as its change. */
const SHORT_STATE_LENGTH_MAX = 48;
const DIFFERENCES_MAX = 3;

/** Turns a text of the model into one of a bounded length, with the history's process names. */
export function showModelText(text: string, model: Model, phrases: Phrases): string {
  return limitLength(phrases.ofModel(text, model));
}

/** @param previous - the state from which an operation made this one */
export function showState(
  state: Json,
  model: Model,
  phrases: Phrases,
  previous?: Json,
): ShownState {
  const text = showModelText(model.describeState(state), model, phrases);
  // A built-in model that describes its states in words may encode them in any way.
  const isData = model.reportState !== undefined || /^[[{]/.test(text);
  if (previous === undefined || !isData || text.length <= SHORT_STATE_LENGTH_MAX) return { text };
  const [a, b] = [previous, state].map((one) => model.reportState?.(one) ?? one) as [Json, Json];
  if (!haveSameForm(a, b)) return { text };
  const found: string[] = [];
  for (const change of listChanges(a, b, ''))
    if (found.push(found.length < DIFFERENCES_MAX ? change : '…') > DIFFERENCES_MAX) break;
  return found.length === 0 ? { text } : { text, change: limitLength(found.join(', ')) };
}

function limitLength(text: string): string {
  if (text.length <= TEXT_LENGTH_MAX) return text;
  return `${text.slice(0, TEXT_LENGTH_MAX - 1)}…`.toWellFormed();
}

function haveSameForm(a: Json | undefined, b: Json | undefined): boolean {
  const areObjects = typeof a === 'object' && typeof b === 'object' && a !== null && b !== null;
  return areObjects && Array.isArray(a) === Array.isArray(b);
}

function formatValue(value: Json | undefined): string {
  return value === undefined ? 'absent' : truncateText(JSON.stringify(value));
}

function* listChanges(a: Json | undefined, b: Json | undefined, path: string): Generator<string> {
  if (a === b) return;
  if (!haveSameForm(a, b)) {
    yield `${path}: ${formatValue(a)} → ${formatValue(b)}`;
  } else if (Array.isArray(a) && Array.isArray(b) && a.length !== b.length) {
    yield `${path === '' ? '' : `${path}: `}${describeSplice(a, b)}`;
  } else {
    const [old, next] = [a, b].map((one) => new Map(Object.entries(one as Record<string, Json>)));
    for (const name of new Set([...(old?.keys() ?? []), ...(next?.keys() ?? [])])) {
      const member = Array.isArray(a) ? `[${name}]` : path === '' ? name : `.${name}`;
      yield* listChanges(old?.get(name), next?.get(name), path + member);
    }
  }
}

/** Describes the elements between the common start and the common end of two lists. */
function describeSplice(a: readonly Json[], b: readonly Json[]): string {
  const shorter = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < shorter && sameJson(a[start] ?? null, b[start] ?? null)) start++;
  while (start + end < shorter && sameJson(a.at(-1 - end) ?? null, b.at(-1 - end) ?? null)) end++;
  const describe = (verb: string, list: readonly Json[]): readonly string[] => {
    const elements = list.slice(start, list.length - end);
    const text = truncateText(JSON.stringify(elements).slice(1, -1));
    return elements.length === 0 ? [] : [`${verb} ${text}`];
  };
  return [...describe('removed', a), ...describe('added', b)].join(' and ');
}
