/** Second step of the build, after the compiler: `dist/program` and `dist/console`. */
import { bundleConsole } from './console.ts';
import { bundleProgram } from './program.ts';

await Promise.all([bundleProgram(), bundleConsole()]);
