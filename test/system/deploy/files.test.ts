import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { SETTINGS } from '../../../src/clusters/server/config/settings.ts';
import { ask, stand } from '../../kit/http.ts';

// What stands in deploy/ is checked here as far as it can be without a cluster of containers: that it has the shape its
// readers expect (the part of it that is used, and nothing besides), and that all it names exists.

function read(name: string): string {
  return readFileSync(new URL(`../../../deploy/${name}`, import.meta.url), 'utf8');
}

const text = v.pipe(v.string(), v.minLength(1));
const duration = v.pipe(v.string(), v.regex(/^[0-9]+[smh]$/));
const names = v.record(v.string(), text);
const metadata = v.strictObject({
  name: v.pipe(v.string(), v.regex(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/)),
  labels: v.optional(names),
  annotations: v.optional(names),
});
const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));
const count = v.pipe(v.number(), v.integer(), v.minValue(0));

const service = v.strictObject({
  apiVersion: v.literal('v1'),
  kind: v.literal('Service'),
  metadata,
  spec: v.strictObject({
    clusterIP: v.optional(v.literal('None')),
    publishNotReadyAddresses: v.optional(v.boolean()),
    selector: names,
    ports: v.array(v.strictObject({ name: text, port })),
  }),
});
const budget = v.strictObject({
  apiVersion: v.literal('policy/v1'),
  kind: v.literal('PodDisruptionBudget'),
  metadata,
  spec: v.strictObject({ maxUnavailable: v.literal(1), selector: v.strictObject({ matchLabels: names }) }),
});
const probe = v.strictObject({
  httpGet: v.strictObject({
    path: text,
    port: v.literal('http'),
    httpHeaders: v.array(v.strictObject({ name: text, value: text })),
  }),
  periodSeconds: count,
  timeoutSeconds: count,
  failureThreshold: count,
});
const container = v.strictObject({
  name: text,
  image: text,
  command: v.array(text),
  workingDir: text,
  env: v.array(
    v.union([
      v.strictObject({ name: text, value: text }),
      v.strictObject({
        name: text,
        valueFrom: v.strictObject({ fieldRef: v.strictObject({ fieldPath: v.literal('metadata.name') }) }),
      }),
    ]),
  ),
  ports: v.array(v.strictObject({ name: text, containerPort: port })),
  startupProbe: v.strictObject({
    ...v.omit(probe, ['httpGet']).entries,
    exec: v.strictObject({ command: v.array(text) }),
  }),
  livenessProbe: probe,
  readinessProbe: probe,
  resources: v.strictObject({ requests: names, limits: names }),
  securityContext: v.strictObject({
    allowPrivilegeEscalation: v.boolean(),
    readOnlyRootFilesystem: v.boolean(),
  }),
  volumeMounts: v.array(v.strictObject({ name: text, mountPath: text, readOnly: v.optional(v.boolean()) })),
});
const volume = v.strictObject({
  name: text,
  configMap: v.optional(v.strictObject({ name: text })),
  secret: v.optional(v.strictObject({ secretName: text, defaultMode: v.literal(0o400) })),
});
const statefulSet = v.strictObject({
  apiVersion: v.literal('apps/v1'),
  kind: v.literal('StatefulSet'),
  metadata,
  spec: v.strictObject({
    serviceName: text,
    replicas: count,
    podManagementPolicy: v.literal('Parallel'),
    selector: v.strictObject({ matchLabels: names }),
    // Without a partition the controller gives a pod that is deleted during an update its old template again.
    updateStrategy: v.strictObject({
      type: v.literal('RollingUpdate'),
      rollingUpdate: v.strictObject({ partition: v.literal(0) }),
    }),
    template: v.strictObject({
      // No request to scrape it: that would come without the token.
      metadata: v.strictObject({ labels: names }),
      spec: v.strictObject({
        terminationGracePeriodSeconds: count,
        securityContext: v.strictObject({
          runAsNonRoot: v.literal(true),
          runAsUser: count,
          fsGroup: count,
          // Otherwise every start lets the group write to the keys in the volume, and the member refuses them.
          fsGroupChangePolicy: v.literal('OnRootMismatch'),
        }),
        containers: v.array(container),
        volumes: v.array(volume),
      }),
    }),
    volumeClaimTemplates: v.array(
      v.strictObject({
        metadata,
        spec: v.strictObject({
          accessModes: v.tuple([v.literal('ReadWriteOncePod')]),
          resources: v.strictObject({ requests: names }),
        }),
      }),
    ),
  }),
});
const manifests = v.strictObject({
  apiVersion: v.literal('v1'),
  kind: v.literal('List'),
  items: v.array(v.variant('kind', [service, budget, statefulSet])),
});
const compose = v.strictObject({
  name: text,
  services: v.record(
    v.string(),
    v.strictObject({
      image: v.pipe(v.string(), v.regex(/^[a-z0-9./-]+:[a-z0-9.-]+$/)),
      build: v.optional(v.strictObject({ context: text, dockerfile: text })),
      entrypoint: v.optional(v.array(text)),
      command: v.optional(v.array(text)),
      user: v.optional(text),
      restart: v.optional(v.picklist(['no', 'always', 'on-failure', 'unless-stopped'])),
      init: v.optional(v.boolean()),
      working_dir: v.optional(text),
      logging: v.optional(v.strictObject({ driver: text, options: v.record(text, text) })),
      stop_grace_period: v.optional(duration),
      environment: v.optional(names),
      ports: v.optional(v.array(text)),
      volumes: v.optional(v.array(text)),
      depends_on: v.optional(
        v.record(
          text,
          v.strictObject({ condition: v.picklist(['service_started', 'service_completed_successfully']) }),
        ),
      ),
      healthcheck: v.optional(
        v.strictObject({
          test: v.array(text),
          interval: duration,
          timeout: duration,
          start_period: duration,
          retries: count,
        }),
      ),
    }),
  ),
  volumes: v.record(v.string(), v.strictObject({})),
});
const alerts = v.strictObject({
  groups: v.array(
    v.strictObject({
      name: text,
      rules: v.array(
        v.strictObject({
          alert: v.pipe(v.string(), v.regex(/^Quorumcast[A-Za-z]+$/)),
          expr: text,
          for: v.optional(duration),
          labels: v.strictObject({ severity: v.picklist(['warning', 'critical']) }),
          annotations: v.strictObject({ summary: text, action: text, runbook: v.optional(text) }),
        }),
      ),
    }),
  ),
});
const dashboard = v.object({
  schemaVersion: count,
  panels: v.array(v.object({ id: count, title: text, targets: v.array(v.object({ expr: text })) })),
});

const rules = v.parse(alerts, JSON.parse(read('alerts.json'))).groups.flatMap((group) => group.rules);
const { panels } = v.parse(dashboard, JSON.parse(read('dashboard.json')));

function metricsIn(expression: string): string[] {
  return (expression.match(/quorumcast_[a-z_]+/g) ?? []).map((name) =>
    name.replace(/_(?:bucket|sum|count)$/, ''),
  );
}

describe('alerts and dashboard', () => {
  const used = new Set([
    ...rules.flatMap(({ expr }) => metricsIn(expr)),
    ...panels.flatMap(({ targets }) => targets.flatMap(({ expr }) => metricsIn(expr))),
  ]);

  test('use only existing metrics, and all of them', async () => {
    const { port: at } = await stand();
    const scraped = (await ask(at, '/metrics')).text;
    const has = new Set([...scraped.matchAll(/^# TYPE (quorumcast_[a-z_]+)/gm)].map((match) => match[1]));
    expect([...used].filter((name) => !has.has(name))).toEqual([]);
    expect([...has].filter((name) => !used.has(name ?? ''))).toEqual([]);
  });

  test('link to the explanation of an alert, if there is one', () => {
    const errors = readFileSync(new URL('../../../docs/reference/errors.md', import.meta.url), 'utf8');
    for (const { alert, annotations } of rules) {
      const isExplained = new RegExp(`^\\| [^|]*\\b${alert}\\b`, 'm').test(errors);
      const runbook = isExplained ? 'docs/reference/errors.md#symptom-meaning-action' : undefined;
      expect(annotations.runbook, alert).toBe(runbook);
    }
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
  });
});

describe('deployment files', () => {
  const variables = new Set(SETTINGS.map(({ env }) => env));

  test('Kubernetes: the manifest is valid, probes and volumes refer to existing things, and one pod is replaced at a time', async () => {
    const { items } = v.parse(manifests, JSON.parse(read('kubernetes.json')));
    const set = items.find((item) => item.kind === 'StatefulSet');
    if (set?.kind !== 'StatefulSet') throw new Error('there is one');
    const { serviceName, template, selector, volumeClaimTemplates } = set.spec;
    expect(template.metadata.labels).toEqual(selector.matchLabels);
    expect(items.some((item) => item.kind === 'Service' && item.metadata.name === serviceName)).toBe(true);
    // Members find each other by name before any of them is ready.
    expect(items.filter((item) => item.kind === 'Service' && !item.spec.publishNotReadyAddresses)).toEqual(
      [],
    );
    // Members are not interchangeable: nothing may balance over them.
    expect(items.filter((item) => item.kind === 'Service' && item.spec.clusterIP !== 'None')).toEqual([]);
    const volumes = [...template.spec.volumes, ...volumeClaimTemplates.map((claim) => claim.metadata)];
    const { port: at } = await stand();
    for (const { env, volumeMounts, startupProbe, livenessProbe, readinessProbe } of template.spec
      .containers) {
      expect(env.filter(({ name }) => name !== 'POD_NAME' && !variables.has(name))).toEqual([]);
      for (const { name } of volumeMounts) expect(volumes.map((each) => each.name)).toContain(name);
      expect((await ask(at, livenessProbe.httpGet.path)).status).toBe(200);
      // A member alone has a quorum and no margin, like one of three whose fourth is down. It has to stay ready.
      expect((await ask(at, readinessProbe.httpGet.path)).status).toBe(200);
      expect(startupProbe.exec.command.at(-1)).toContain('quorumcast wait --margin 1 --timeout 60s');
      expect(startupProbe.timeoutSeconds).toBeGreaterThan(60);
    }
  });

  test('Docker Compose: the file is valid, with known variables and volumes', () => {
    const { services, volumes } = v.parse(compose, JSON.parse(read('compose.json')));
    for (const { environment = {}, volumes: mounts = [], depends_on: needs = {} } of Object.values(
      services,
    )) {
      expect(Object.keys(environment).filter((name) => !variables.has(name))).toEqual([]);
      for (const need of Object.keys(needs)) expect(Object.keys(services)).toContain(need);
      for (const mount of mounts) {
        const [source = ''] = mount.split(':');
        // `etc` is what its user makes.
        if (!source.startsWith('.')) expect(Object.keys(volumes)).toContain(source);
        else if (source !== './etc') expect(read(source)).not.toBe('');
      }
    }
  });

  test('Docker Compose: what runs comes back after a restart of the machine', () => {
    const { services } = v.parse(compose, JSON.parse(read('compose.json')));
    const needs = Object.values(services).flatMap((each) => Object.entries(each.depends_on ?? {}));
    const ending = needs.flatMap(([name, { condition }]) =>
      condition.endsWith('successfully') ? [name] : [],
    );
    const running = Object.entries(services).filter(([name]) => !ending.includes(name));
    // `on-failure` waits for an exit code, which the end of the machine does not give.
    expect(running.filter(([, { restart }]) => restart !== 'unless-stopped')).toEqual([]);
    expect(running.map(([name]) => name)).toEqual(['node', 'prometheus', 'grafana']);
  });

  test('the lines that a member logs cannot fill its disk', () => {
    expect(JSON.parse(read('compose.json')).services.node.logging.options).toHaveProperty('max-size');
  });

  test('the files can replace those of 0.6.0 in place', () => {
    const { volumeClaimTemplates, template } = JSON.parse(read('kubernetes.json')).items.at(-1).spec;
    // Kubernetes refuses any change of the claims of a StatefulSet.
    expect.soft(volumeClaimTemplates).toEqual([
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOncePod'], resources: { requests: { storage: '4Gi' } } },
      },
    ]);
    expect.soft(template.spec.containers[0].workingDir).toBe('/data');
    // The settings of an installed member may lack `dataDir`.
    expect
      .soft(read('quorumcast.service'))
      .toMatch(/^Environment=QUORUMCAST_DATA_DIR=\/var\/lib\/quorumcast$/m);
  });

  test('Grafana finds its data source and the dashboard where Compose puts them', () => {
    const { services } = v.parse(compose, JSON.parse(read('compose.json')));
    const targets = (services['grafana']?.volumes ?? []).map((mount) => mount.split(':').slice(0, 2));
    const at = (file: string): string => targets.find(([source]) => source === `./${file}`)?.[1] ?? '';
    // It reads files of these names alone, and YAML holds JSON.
    const provisioning = '/etc/grafana/provisioning';
    expect(at('grafana-datasources.json')).toBe(`${provisioning}/datasources/quorumcast.yaml`);
    expect(at('grafana-dashboards.json')).toBe(`${provisioning}/dashboards/quorumcast.yaml`);
    const { providers } = JSON.parse(read('grafana-dashboards.json'));
    expect(at('dashboard.json').startsWith(`${providers[0].options.path}/`)).toBe(true);
    const { datasources } = JSON.parse(read('grafana-datasources.json'));
    expect(Object.keys(services)).toContain(new URL(datasources[0].url).hostname);
    expect(datasources[0].isDefault).toBe(true);
  });

  test('systemd: every line is a section, a setting or a remark', () => {
    const lines = read('quorumcast.service')
      .split('\n')
      .filter((line) => line !== '');
    for (const line of lines) expect(line).toMatch(/^(\[(Unit|Service|Install)\]|#.*|[A-Z][A-Za-z]+=.+)$/);
    expect(lines).toContain('RestartPreventExitStatus=78');
  });

  test('systemd: a clean exit restarts a member, unless it has left the cluster', () => {
    const unit = read('quorumcast.service');
    const [, code] = /^ExecStart=.* --left-exit-code ([1-9]\d*)$/m.exec(unit) ?? [];
    expect(unit.split('\n')).toEqual(
      expect.arrayContaining([
        'Restart=always',
        `SuccessExitStatus=${code}`,
        `RestartPreventExitStatus=${code}`,
      ]),
    );
  });
});
