// A new version that has a share of the calls: its steps, what happens next, and the two ways from here.
import { ComponentChildren, h } from 'preact';
import { goBack, hold } from '../actions';
import { pathOf } from '../data/ask';
import { placeOfApp } from '../data/rights';
import { WholeApp } from '../data/shapes';
import { Canary, Step, trialOf } from '../data/trial';
import { Act } from './marks';
import { useAsked } from './page';

interface Definition {
  app: { upgradeStrategy?: { canary?: Canary | null } };
}

// More of them have no room on a phone: those around the present one, and the end.
function near(steps: Step[]): Step[] {
  const at = steps.findIndex((step) => step.when === 'now');
  return steps.filter((_, i) => (i >= at - 1 && i <= at + 2) || i === steps.length - 1);
}

// A number stays with its sign where lines break.
const together = (text: string) => text.replace(/ %/g, '\u00a0%');

const words = { before: 'passed', now: 'now', next: 'then' };

export function TrialPanel({ app, now, children }: { app: WholeApp; now: number; children?: ComponentChildren }) {
  const rollout = app.rollout;
  const asked = useAsked<Definition>(rollout?.canary ? `/v2/apps/${pathOf(app.name)}` : '', rollout?.to);
  const trial = trialOf(app, asked.value?.app.upgradeStrategy?.canary ?? null, now);
  if (!rollout || !trial) {
    return null;
  }
  const { back, held } = trial;
  const other = held ? trial.goOn : { label: 'Pause', text: 'It keeps this share until you resume it.' };
  return (
    <section class="trial" aria-label="Canary">
      <p>
        <b>{together(trial.heading)}.</b> {together(trial.text)} {children}
      </p>
      <ol aria-label="Share of requests">
        {near(trial.steps).map((step) => (
          <li class={step.when} aria-current={step.when === 'now' ? 'step' : undefined}>
            <i style={{ '--share': `${step.share}%` }} />
            {step.share === 100 ? 'all' : `${step.share} %`} <small>{words[step.when]}</small>
          </li>
        ))}
      </ol>
      <div class={`ways ${held ? 'held' : ''}`}>
        <div>
          <Act
            label={other.label}
            right="change_apps"
            at={placeOfApp(app.name)}
            text={other.text}
            now={() => hold(rollout.deployment, !held)}
          />
          <small>{other.text}</small>
        </div>
        <div>
          <Act
            label={back.label}
            right="change_apps"
            at={placeOfApp(app.name)}
            text={back.text}
            now={() => goBack(app.name, rollout)}
          />
          <small>{back.text}</small>
        </div>
      </div>
    </section>
  );
}
