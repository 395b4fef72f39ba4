import {
  type CompletionCommand,
  type CompletionOption,
  type ArgumentCompletions,
  quoteCommandPaths,
} from './commands.ts';

export function fishScript(commands: readonly CompletionCommand[]): string {
  return `# Fish completion for gong. To install it:
#   npx gong completion fish > ~/.config/fish/completions/gong.fish
# If you run gong with npx: alias --save gong 'npx gong'

# Succeeds if the words before the cursor select the given subcommand.
function __gong_at
    set -l at ''
    for word in (commandline -opc)[2..-1]
        if contains -- "$at $word" ${quoteCommandPaths(commands).join(' ')}
            set at "$at $word"
        end
    end
    test "$at" = "$argv[1]"
end

complete -c gong -f
${commands.flatMap(formatCommand).join('\n')}
`;
}

function formatCommand({ commandPath, verbs, options, takes }: CompletionCommand): string[] {
  const begin = `complete -c gong -n ${quoteForFish(`__gong_at '${commandPath}'`)}`;
  return [
    ...[...verbs].map(([verb, about]) => `${begin} -a ${verb} -d ${quoteForFish(about)}`),
    ...(takes === undefined ? [] : [`${begin}${formatValues(takes)}`]),
    ...options.map((option) => `${begin}${formatOption(option)}`),
  ];
}

function formatOption({ names, about, takes }: CompletionOption): string {
  const flags = names.map((name) =>
    name.startsWith('--') ? ` -l ${name.slice(2)}` : ` -s ${name.slice(1)}`,
  );
  const value =
    takes === undefined ? '' : ` ${acceptsFilePaths(takes) ? '-r' : '-x'}${formatValues(takes)}`;
  return `${flags.join('')}${value} -d ${quoteForFish(about)}`;
}

/** A completion that ends with a colon is followed by a path. */
function acceptsFilePaths({ words, paths }: ArgumentCompletions): boolean {
  return paths === 'files' || words.some((word) => word.endsWith(':'));
}

/** Formats the value completions for fish. `-F` adds file names to the listed words. */
function formatValues({ words, paths, isList }: ArgumentCompletions): string {
  if (isList)
    return ` -a ${quoteForFish(`(__fish_complete_list , "string split ' ' '${words.join(' ')}'")`)}`;
  const directories = paths === 'directories' ? ['(__fish_complete_directories)'] : [];
  const all = [...words, ...directories].join(' ');
  return `${paths === 'files' ? ' -F' : ''}${all === '' ? '' : ` -a ${quoteForFish(all)}`}`;
}

function quoteForFish(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", String.raw`\'`)}'`;
}
