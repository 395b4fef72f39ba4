import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseEdn } from '../format/edn/edn-value.ts';
import { parseJson } from '../format/json/json-value.ts';
import { ValueTextGenerator } from '../format/testing/value-texts.ts';
import { Values } from '../history/values.ts';
import { mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { EventScanner } from './event-scanner.ts';

const DAMAGE = ['', ' ', ',', '0', '.', '-', '[', ']', '}', '"', ':', 'x'];

function writeEvent(texts: ValueTextGenerator, nil: string): string {
  const scalar = (): string =>
    texts.pick(['0', '7', '42', '999999999', '4294967297', '-3', '"k"', nil]);
  const element = (): string => texts.pick([scalar(), scalar(), texts.object()]);
  const steps = Array.from({ length: texts.pick([0, 1, 2, 4]) }, () => {
    const verb = texts.pick(['r', 'r', 'w', 'w', 'append', 'read']);
    const value = verb === 'read' ? `[${texts.join([element(), element()])}]` : element();
    return `[${texts.join([texts.name(verb), scalar(), value])}]`;
  });
  return texts.line({
    index: 5,
    time: texts.pick([0, 1234567890, '1700000000123456789']),
    type: texts.name(texts.pick(['invoke', 'ok', 'fail', 'info'])),
    process: scalar(),
    f: texts.name('txn'),
    value: `[${texts.join(steps)}]`,
  });
}

function describeEvent({ type, process, timeBillions, timeRest, steps }: EventScanner): unknown {
  const [numbers, elements] = [
    steps.numbers.slice(0, steps.used),
    steps.elements.slice(0, steps.elementsUsed),
  ];
  return { type, process, timeBillions, timeRest, numbers, elements };
}

test.each([
  ['JSON', parseJson, 'null'],
  ['EDN', parseEdn, 'nil'],
])(
  'a scanned %s transaction equals the parsed one, and intact lines are scanned',
  (name, parse, nil) => {
    fc.assert(
      fc.property(fc.nat(), (seed) => {
        const random = mulberry32(seed);
        const texts = new ValueTextGenerator(random, name === 'EDN', 0);
        const scanner = new EventScanner(new Values(), name === 'EDN');
        scanner.readParsedEvent(parse(writeEvent(texts, nil)) ?? null);
        for (let i = 0; i < 40; i++) {
          const intact = writeEvent(texts, nil);
          const at = Math.floor(random() * (intact.length - 1));
          const line =
            i % 4 === 0
              ? intact
              : intact.slice(0, at) + texts.pick(DAMAGE) + intact.slice(at + (i % 2));
          // A known layout is compared in words, which may extend into the next line.
          const end = scanner.scanLine(
            new TextEncoder().encode(line + texts.pick(['', intact, intact])),
            0,
          );
          if (end < 0 && line !== intact) continue;
          expect(end, line).toBe(line.length);
          const scanned = describeEvent(scanner);
          expect(scanner.readParsedEvent(parse(line) ?? null), line).toBe(true);
          expect(scanned, line).toEqual(describeEvent(scanner));
        }
      }),
      { numRuns: propertyTestRuns(400) },
    );
  },
);
