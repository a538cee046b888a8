/** The page that lists all routes, made from the OpenAPI description of a node. */
import { describeApi } from '../../../dist/clusters/server/http/openapi.js';
import { ROUTES } from '../../../dist/clusters/server/http/routes/all.js';

/** A parameter that this many routes have is explained once. */
const COMMON_ROUTES_MIN = 4;

/** Each section with the paths that it takes. The first that fits counts. */
const SECTIONS = {
  Broadcasting: /^\/v1\/(broadcasts|trace|skip|drain)\b/,
  Deliveries: /^\/v1\/(deliveries|ordered|consumers|feeds)\b/,
  'State machines': /^\/v1\/machines\b/,
  'The record': /^\/v1\/record\b/,
  Agreements: /^\/v1\/agreements\b/,
  'Epochs and votes': /^\/v1\/(epochs|proposals|rules)\b/,
  'The node': /^/,
};

const operations = Object.entries(describeApi(ROUTES, '').paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({ parameters: [], ...operation, path, method })),
);

/** The meaning of a parameter, with its choices, range and default. */
function meaningOf({ description, required, schema, in: place }) {
  const isBounded = schema.maximum !== undefined && schema.maximum < 2 ** 32 - 1;
  const facts = [
    place === 'header' && 'a header',
    place === 'query' && required && 'required',
    schema.enum?.map((choice) => `\`${choice}\``).join(' or '),
    isBounded && `${schema.minimum} to ${schema.maximum.toLocaleString('en')}`,
    schema.default !== undefined && `default \`${schema.default}\``,
  ].filter(Boolean);
  return facts.length === 0 ? description : `${description} (${facts.join('; ')})`;
}

/** By name, the meaning of each parameter that many routes share. */
function commonParameters() {
  const all = operations.flatMap(({ parameters }) => parameters.map((one) => [one.name, meaningOf(one)]));
  const routesWith = ([name, meaning]) => all.filter((one) => one[0] === name && one[1] === meaning).length;
  return new Map(
    all.filter((one) => routesWith(one) >= COMMON_ROUTES_MIN).sort((a, b) => routesWith(a) - routesWith(b)),
  );
}

const common = commonParameters();

function itemOf({ method, path, summary, description, parameters, responses }) {
  const isCommon = (parameter) => common.get(parameter.name) === meaningOf(parameter);
  const shared = parameters
    .filter((one) => isCommon(one) && one.in !== 'path')
    .map(({ name }) => `\`${name}\``);
  const successes = Object.entries(responses).filter(([status]) => status.startsWith('2'));
  const text = [`${summary}.`, description, shared.length > 0 && `Takes ${shared.join(', ')}.`];
  return [
    `- **\`${method.toUpperCase()} ${path}\`**: ${text.filter(Boolean).join(' ')}`,
    ...parameters.filter((one) => !isCommon(one)).map((one) => `  - \`${one.name}\`: ${meaningOf(one)}`),
    ...(successes.length > 1
      ? successes.map(([status, response]) => `  - ${status}: ${response.description}`)
      : []),
  ].join('\n');
}

const sectionOf = ({ path }) => Object.keys(SECTIONS).find((title) => SECTIONS[title].test(path));

export const page = `# HTTP routes

<!-- Written by \`npm run api\`. Change the descriptions in src/clusters/server/http/routes/. -->

These are all routes of a node's interface for its operator. \`GET /openapi.json\` also describes every field. [HTTP](http.md) has examples, errors, limits, and
the [routes of the public listener](http.md#public-routes).

| common parameter | meaning |
|---|---|
${[...common]
  .map(([name, meaning]) => `| \`${name}\` | ${meaning} |`)
  .sort()
  .join('\n')}

${Object.keys(SECTIONS)
  .map(
    (title) =>
      `## ${title}\n\n${operations
        .filter((one) => sectionOf(one) === title)
        .map(itemOf)
        .join('\n')}\n`,
  )
  .join('\n')}`;
