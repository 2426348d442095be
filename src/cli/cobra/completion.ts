/** Generates shell completion scripts. They differ from cobra's scripts. */
import type { CommandFlag } from './flag.ts';
import type { CommandOutline } from './usage.ts';

/** The completions for each command path: after `snapshot` come `restore`, `save` and so on. */
type Choices = readonly (readonly [path: string, words: readonly string[]])[];

const SHELLS: Readonly<Record<string, (program: string, choices: Choices) => string>> = {
  bash,
  zsh: (program, choices) =>
    `#compdef ${program}\nautoload -U +X bashcompinit && bashcompinit\n${bash(program, choices)}`,
  fish,
  powershell,
};

/** The supported shells. */
export const SHELL_NAMES: readonly string[] = Object.keys(SHELLS);

/** The arguments of the `completion` command, as shown in its usage. */
export const TAKES_SHELL: string = ` [${SHELL_NAMES.join('|')}]`;

/** cobra's error message for invalid arguments of `completion`; undefined if they are valid. */
export function completionArgsError(args: readonly string[], program: string): string | undefined {
  const [shell = ''] = args;
  if (args.length !== 1) return `accepts 1 arg(s), received ${args.length}`;
  if (Object.hasOwn(SHELLS, shell)) return undefined;
  return `invalid argument ${JSON.stringify(shell)} for "${program} completion"`;
}

/** The script for one of {@link SHELL_NAMES}; empty for any other shell. */
export function completionScript(
  shell: string,
  root: CommandOutline,
  globalFlags: readonly CommandFlag[],
): string {
  return SHELLS[shell]?.(root.name, choicesOf('', root, globalFlags)) ?? '';
}

function choicesOf(
  path: string,
  command: CommandOutline,
  globalFlags: readonly CommandFlag[],
): Choices {
  const flags = [...command.flags, ...globalFlags].map(({ name }) => `--${name}`);
  const names = command.commands.map(({ name }) => name);
  return [
    [path, [...names, ...flags, '--help']],
    ...command.commands.flatMap((next) => choicesOf(joined(path, next.name), next, globalFlags)),
  ];
}

function joined(path: string, name: string): string {
  return path === '' ? name : `${path} ${name}`;
}

/** The bash script. It falls back to file names if no completion matches. */
function bash(program: string, choices: Choices): string {
  const name = `_${program.replaceAll('-', '_')}`;
  return `${name}() {
  local word path="" words=""
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "\${path:+$path }$word" in
      ${choices.flatMap(([path]) => (path === '' ? [] : [`'${path}'`])).join(' | ')})
        path="\${path:+$path }$word" ;;
    esac
  done
  case "$path" in
${choices.map(([path, words]) => `    '${path}') words='${words.join(' ')}' ;;\n`).join('')}  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F ${name} ${program}
`;
}

function fish(program: string, choices: Choices): string {
  const name = `__${program.replaceAll('-', '_')}_words`;
  return `function ${name}
  set -l path
  for word in (commandline -opc)[2..]
    switch (string join ' ' -- $path $word)
      case ${choices.flatMap(([path]) => (path === '' ? [] : [`'${path}'`])).join(' ')}
        set path $path $word
    end
  end
  switch (string join ' ' -- $path)
${choices.map(([path, words]) => `    case '${path}'\n      printf '%s\\n' ${words.join(' ')}\n`).join('')}  end
end
complete -c ${program} -a '(${name})'
`;
}

function powershell(program: string, choices: Choices): string {
  const rows = choices.map(([path, words]) => `    '${path}' = '${words.join(' ')}'\n`);
  return `Register-ArgumentCompleter -Native -CommandName '${program}' -ScriptBlock {
  param($wordToComplete, $commandAst, $cursorPosition)
  $choices = @{
${rows.join('')}  }
  $path = ''
  foreach ($word in $commandAst.CommandElements | Select-Object -Skip 1) {
    $longer = "$path $word".Trim()
    if ($choices.ContainsKey($longer)) { $path = $longer }
  }
  $choices[$path].Split(' ') | Where-Object { $_ -like "$wordToComplete*" } | ForEach-Object {
    [System.Management.Automation.CompletionResult]::new($_)
  }
}
`;
}
