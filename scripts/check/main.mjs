// `npm run check -- NAME`: checks that fetch tools from a registry, and are therefore not part of `npm test`.
import { runSubcommand } from '../subcommands.mjs';

await runSubcommand('check', {
  deploy: ['scripts/check/deploy.mjs', 'deploy/ against the schemas of Kubernetes and Compose'],
  install: ['scripts/check/install.mjs', 'the packed package with each package manager'],
  runtimes: ['scripts/check/runtimes.mjs', 'the client and a group on Node, Deno and Bun'],
  kafka: ['test/clusters/client/bridges/kafka.mjs', 'the Kafka example against a real broker'],
  keycloak: ['test/system/browser/keycloak.mjs', 'signing in and out against a real Keycloak'],
});
