// How a new version answers beside the former one, and how far it is from going back by itself.
import { h } from 'preact';
import { Measure, measuresOf } from '../data/measures';
import { WholeApp } from '../data/shapes';
import { versionsSaid } from '../data/trial';
import { plural } from '../words';

// Only a picture of the numbers beside it.
function Scale({ measure }: { measure: Measure }) {
  const marks = { limit: measure.limit, former: measure.former.at, new: measure.new.at };
  const there = Object.entries(marks).filter(([, at]) => at !== null);
  return there.length === 0 ? null : (
    <span class="scale" aria-hidden="true">
      {there.map(([name, at]) => (
        <i class={name} style={{ '--x': `${100 * (at ?? 0)}%` }} />
      ))}
    </span>
  );
}

export function Measures({ app }: { app: WholeApp }) {
  if (!app.rollout?.canary) {
    return null;
  }
  const answers = app.rollout.canary.answers;
  const { from, to } = versionsSaid(app, app.rollout);
  if (!answers) {
    return (
      <section class="measures">
        <h2>Canary analysis</h2>
        <p class="soft">No request metrics are available, so {to} is judged by health and time alone.</p>
      </section>
    );
  }
  return (
    <section class="measures">
      <h2>
        Canary analysis{' '}
        <small>
          hollow is {from}, full is {to}, dashed is the limit
        </small>
      </h2>
      <div class="sheet">
        <table aria-label="Canary analysis">
          <thead>
            <tr>
              <th scope="col">In this step</th>
              <th scope="col" class="num">
                {from}
              </th>
              <th scope="col" class="num">
                {to}
              </th>
              <th scope="col">Compared</th>
            </tr>
          </thead>
          {measuresOf(answers).map((measure) => (
            <tbody>
              <tr>
                <td>{measure.what}</td>
                <td class="num soft">{measure.former.said}</td>
                <td class="num">
                  <b>{measure.new.said}</b>
                </td>
                <td>
                  <Scale measure={measure} />
                  <span class={measure.worse ? 'warn' : ''}>{measure.verdict}</span>
                </td>
              </tr>
            </tbody>
          ))}
        </table>
      </div>
      <p class="soft">
        The deployment rolls back automatically when the error rate of {to} is significantly more than{' '}
        {plural(answers.failed_percent_max, 'percentage point')} above that of {from}. A few requests are not enough to decide.
      </p>
    </section>
  );
}
