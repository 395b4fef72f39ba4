import type { KnownCommand, KnownOption, Taken } from './commands.ts';

export function fishScript(commands: readonly KnownCommand[]): string {
  const places = commands.filter(({ place }) => place !== '').map(({ place }) => `' ${place}'`);
  return `# Fish completion for gong. To install it:
#   npx gong completion fish > ~/.config/fish/completions/gong.fish
# If you run gong with npx: alias --save gong 'npx gong'

# Succeeds if the words before the cursor select the given subcommand.
function __gong_at
    set -l at ''
    for word in (commandline -opc)[2..-1]
        if contains -- "$at $word" ${places.join(' ')}
            set at "$at $word"
        end
    end
    test "$at" = "$argv[1]"
end

complete -c gong -f
${commands.flatMap(linesOf).join('\n')}
`;
}

function linesOf({ place, verbs, options, takes }: KnownCommand): readonly string[] {
  const begin = `complete -c gong -n ${quoted(`__gong_at '${place === '' ? '' : ` ${place}`}'`)}`;
  return [
    ...[...verbs].map(([verb, about]) => `${begin} -a ${verb} -d ${quoted(about)}`),
    ...(takes === undefined ? [] : [`${begin}${valueOf(takes)}`]),
    ...options.map((option) => `${begin}${optionOf(option)}`),
  ];
}

function optionOf({ names, about, takes }: KnownOption): string {
  const flags = names.map((name) =>
    name.startsWith('--') ? ` -l ${name.slice(2)}` : ` -s ${name.slice(1)}`,
  );
  const value = takes === undefined ? '' : ` ${hasPaths(takes) ? '-r' : '-x'}${valueOf(takes)}`;
  return `${flags.join('')}${value} -d ${quoted(about)}`;
}

/** A completion that ends with a colon is followed by a path. */
function hasPaths({ words, paths }: Taken): boolean {
  return paths === 'files' || words.some((word) => word.endsWith(':'));
}

/** Formats the value completions for fish. `-F` adds file names to the listed words. */
function valueOf({ words, paths, isList }: Taken): string {
  if (isList)
    return ` -a ${quoted(`(__fish_complete_list , "string split ' ' '${words.join(' ')}'")`)}`;
  const directories = paths === 'directories' ? ['(__fish_complete_directories)'] : [];
  const all = [...words, ...directories].join(' ');
  return `${paths === 'files' ? ' -F' : ''}${all === '' ? '' : ` -a ${quoted(all)}`}`;
}

function quoted(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", String.raw`\'`)}'`;
}
