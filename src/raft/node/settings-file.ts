import fs from 'node:fs';
import { type DocumentNode, type MemberNode, parse } from '@humanwhocodes/momoa';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';

export interface UnparsedSetting {
  readonly name: string;
  readonly text: string;
  readonly source: SettingSource;
}

export type SettingSource =
  | { readonly type: 'file'; readonly path: string; readonly line: number }
  | { readonly type: 'environment'; readonly variable: string }
  | { readonly type: 'flag' };

/**
 * Reads settings from a JSON file, which may have comments. It holds one object that maps
 * `"raft.NAME"` to a string, an integer or a boolean.
 *
 * @throws UserError (`usage`) that names the file, line and key
 */
export function readSettingsFile(path: string): readonly UnparsedSetting[] {
  let text: string;
  try {
    text = decodeText(fs.readFileSync(path));
  } catch (cause) {
    throw settingsFileError(path, 'cannot be read', String(cause), cause);
  }
  let document: DocumentNode;
  try {
    document = parse(text, { mode: 'jsonc' });
  } catch (cause) {
    throw settingsFileError(path, 'is not valid JSON', errorMessage(cause), cause);
  }
  if (document.body.type !== 'Object') {
    throw settingsFileError(
      path,
      'does not contain an object',
      'the file must be one object of "raft.NAME": "VALUE" pairs',
    );
  }
  const given = new Map<string, UnparsedSetting>();
  for (const member of document.body.members) {
    const setting = parseSettingEntry(path, member);
    if (given.has(setting.name)) {
      const line = member.loc.start.line;
      throw settingsFileError(
        path,
        `sets ${setting.name} twice`,
        `the second occurrence is on line ${line}`,
      );
    }
    given.set(setting.name, setting);
  }
  return [...given.values()];
}

/** Windows tools write a byte-order mark, and some write UTF-16. The decoder removes the mark. */
function decodeText(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

function parseSettingEntry(path: string, { name: key, value, loc }: MemberNode): UnparsedSetting {
  const name = key.type === 'String' ? key.value : key.name;
  const { line } = loc.start;
  const source = { type: 'file', path, line } as const;
  if (value.type === 'String' || value.type === 'Boolean' || value.type === 'Number') {
    return { name, text: String(value.value), source };
  }
  throw settingsFileError(
    path,
    `has a value of an unsupported type for ${name} (line ${line})`,
    'a value must be a string, an integer, true or false',
  );
}

function settingsFileError(path: string, what: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E057',
    what: `the settings file ${path} ${what}`,
    why,
    fix: 'correct the file, for example {"raft.heartbeatInterval": "50ms"}',
    cause,
  });
}
