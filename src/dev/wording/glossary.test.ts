import { expect, test } from 'vitest';
import { readSources, walkSource } from '../syntax.ts';

/** Everyday words that must not stand in for technical terms, with the term to use. */
const GLOSSARY: Readonly<Record<string, string>> = {
  asked: 'request',
  beginning: 'initial state, start',
  begun: 'started',
  breath: 'yield',
  door: 'entry point',
  guardian: 'watchdog',
  honesty: 'calibration',
  house: 'project',
  keeper: 'wrapper',
  ladder: 'benchmark matrix',
  misfit: 'mismatch',
  piece: 'chunk',
  remark: 'note, warning',
  said: 'message, output',
  say: 'print, log',
  sentence: 'explanation',
  steering: 'admin operation',
  stretch: 'interval',
  tell: 'report, format',
  told: 'reported, recorded',
  tunable: 'setting',
  usual: 'default',
};

/** Released JSON fields and exports keep their names. */
const RELEASED_NAMES = new Set(
  `Beginning Beginnings begunBy sentenceOf BegunPart asked askedPerSecond faultStretches isTold remarks says sentence sentences staleSentence toldNil`.split(
    ' ',
  ),
);

function findOldWords(name: string): readonly string[] {
  const words = name.replace(/zookeeper/i, '').match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? [];
  return words
    .map((word) => word.toLowerCase().replace(/(?<=ch)es$|s$/, ''))
    .filter((word) => Object.hasOwn(GLOSSARY, word))
    .map((word) => `${name}: use "${GLOSSARY[word]}"`);
}

test('no identifier or file name contains a word that the glossary replaces', () => {
  const found = new Set<string>();
  const released = new Set<string>();
  for (const { file, text } of readSources()) {
    if (file.endsWith('/glossary.test.ts')) continue;
    const names = new Set([file]);
    walkSource(text, ({ type, name }) => {
      if (type.endsWith('Identifier')) names.add(String(name));
      return true;
    });
    for (const name of names) {
      if (RELEASED_NAMES.has(name)) released.add(name);
      else for (const problem of findOldWords(name)) found.add(`${file}: ${problem}`);
    }
  }
  expect([...found]).toEqual([]);
  expect(released).toEqual(RELEASED_NAMES);
});

test('the glossary check finds old words in every naming style, and only whole words', () => {
  for (const name of ['isTold', 'USUAL_FLAGS', 'StretchesOf', 'src/etcd-keeper.ts', 'says']) {
    expect(findOldWords(name), name).toHaveLength(1);
  }
  for (const name of ['masked', 'outdoor', 'essay']) expect(findOldWords(name)).toEqual([]);
});
