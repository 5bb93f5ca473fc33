// What a folder has besides its apps: its quota, who may what there, and its secrets, of which no value is ever told.
import { Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ask, pathOf, put } from '../data/ask';
import { areOn, byGreatest, isWithin, namesSaid, rights, whoMayPath } from '../data/rights';
import { Store } from '../data/store';
import { Act } from '../parts/marks';
import { Field, Question, useAsked } from '../parts/page';
import { amount, capital, fully, partOf, when } from '../words';

const every_ms = 10_000;

interface Quotas {
  quotas: { folder: string; limits: Record<string, number>; wanted: Record<string, number | undefined> }[];
}

interface Secret {
  secret: string;
  at: number;
  by: string;
}

function Quota({ place }: { place: string }) {
  const quota = useAsked<Quotas>('/synod/v1/quotas', 0, every_ms).value?.quotas.find((one) => one.folder === place);
  const limits = Object.entries(quota?.limits ?? {});
  return limits.length === 0 ? null : (
    <section class="quota" aria-label="Quota">
      <h2>
        Quota of {place.slice(1)} <small>requested, of the limit</small>
      </h2>
      <dl>
        {limits.map(([what, limit]) => {
          const wanted = quota?.wanted[what];
          const inMebibytes = what === 'mem' || what === 'disk';
          return (
            <Fragment>
              <dt>{{ mem: 'Memory', cpus: 'CPUs', gpus: 'GPUs' }[what] ?? capital(what)}</dt>
              {wanted === undefined ? (
                <dd>at most {amount(limit)}</dd>
              ) : (
                <dd class={wanted > limit ? 'warn' : ''}>
                  <span class="fair none" style={{ '--a': `${wanted >= limit ? 100 : (100 * wanted) / limit}%` }} />
                  {inMebibytes ? partOf(wanted, limit) : `${amount(wanted)} of ${amount(limit)}`}
                </dd>
              )}
            </Fragment>
          );
        })}
      </dl>
    </section>
  );
}

function WhoMay({ place }: { place: string }) {
  const [who, setWho] = useState<string[][] | null>(null);
  useEffect(() => {
    Promise.all(rights.map((right) => ask<{ who: string[] }>(whoMayPath(right, place)))).then(
      (told) => setWho(told.map((one) => one.who)),
      () => setWho(null),
    );
  }, [place]);
  // Who sees only a part of the folder is told nothing of it.
  const said = who ? byGreatest(who) : [];
  return said.length === 0 ? null : (
    <section aria-label="Permissions">
      <h2>
        Permissions <small>in all of {place}</small>
      </h2>
      <dl>
        {said.map(([right, names]) => (
          <Fragment>
            <dt>{right}</dt>
            <dd>{namesSaid(names)}</dd>
          </Fragment>
        ))}
      </dl>
    </section>
  );
}

// `secret` is '' for a new one.
function setting(place: string, secret: string, done: () => void): Question {
  const value: Field = { name: 'value', label: 'Value', kind: 'secret', value: '' };
  const name: Field = { name: 'name', label: `Name, below ${place}`, kind: 'text', value: '' };
  return {
    title: secret ? `Replace ${secret}` : 'New secret',
    text: secret
      ? 'Files of running tasks get the new value within a minute, and environment variables at the next restart.'
      : 'The value cannot be read back, so keep your own copy. An existing secret with this name is replaced.',
    go: secret ? 'Replace' : 'Save',
    fields: secret ? [value] : [name, value],
    run: async (values) => {
      const whole = secret || `${place}/${values.name.trim()}`;
      await put('PUT', `/synod/v1/secrets${pathOf(whole)}`, values.value);
      done();
      return { text: `${whole} is ${secret ? 'updated' : 'created'}` };
    },
  };
}

function Secrets({ place, now }: { place: string; now: number }) {
  const asked = useAsked<{ secrets: Secret[] }>('/synod/v1/secrets', 0, every_ms);
  const secrets = asked.value?.secrets.filter((one) => isWithin(one.secret, place));
  const setter = (label: string, secret: string) => (
    <Act
      small
      label={label}
      right="change_apps"
      at={secret || place}
      text={`Enter a value for ${secret || 'a new secret'}`}
      question={() => setting(place, secret, asked.again)}
    />
  );
  return !secrets ? null : (
    <section class="secrets" aria-label="Secrets">
      <h2>
        Secrets <small>values cannot be read back</small>
      </h2>
      <ul>
        {secrets.map(({ secret, at, by }) => (
          <li key={secret}>
            <div>
              <code>{secret}</code>
              <small title={fully(at)}>
                set {when(at, now)}
                {by && ` by ${by}`}
              </small>
            </div>
            {setter('Replace', secret)}
          </li>
        ))}
      </ul>
      {setter('New secret', '')}
    </section>
  );
}

export function OfFolder({ store, folder }: { store: Store; folder: string }) {
  const place = `/${folder}`;
  return (
    <Fragment>
      <Quota place={place} />
      {areOn(store.me) && <WhoMay place={place} />}
      <Secrets place={place} now={store.now()} />
    </Fragment>
  );
}
