import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { validateXML } from 'xmllint-wasm';

const TESTDATA_DIRECTORY = join(import.meta.dirname, '../testdata');
export const SCHEMA_FILE_NAMES: readonly string[] = ['jenkins-junit.xsd', 'junit-ant.xsd'];

export async function validateJunit(xml: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const name of SCHEMA_FILE_NAMES) {
    const schema = readFileSync(join(TESTDATA_DIRECTORY, name), 'utf8');
    const { errors, valid } = await validateXML({
      xml: { fileName: 'junit.xml', contents: xml },
      schema: [schema],
    });
    if (!valid) found.push(...errors.map(({ message }) => `${name}: ${message}`));
  }
  return found;
}
