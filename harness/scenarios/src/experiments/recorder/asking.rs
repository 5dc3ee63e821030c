//! Asks checks about an interval until they are decided, and records their results.

use super::Recorder;
use gauntlet_checks::experiment::{Answer, Excuse, Judge, Judgement, NamedCheck, Undecided};
use gauntlet_engine::histories::ClientHistories;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::Subject;
use parking_lot::Mutex;
use std::time::Duration;

findings! {
    NothingJudged { check: String } = "nothing-judged" => format!("`{check}` found nothing to judge");
}

/// Every check has a shorter time limit of its own.
const DECIDED_WITHIN: Duration = Duration::from_secs(3600);

/// One check of one interval.
pub(super) struct Question {
    check: NamedCheck,
    interval: usize,
    /// The parts that are undecided.
    open: Vec<Judge>,
    has_judged: bool,
}

/// What the checks of an interval say about how to go on.
#[derive(Clone, Copy, Default)]
pub struct Decided {
    pub ends_experiment: bool,
    pub asks_again: bool,
}

impl Recorder<'_> {
    /// Has these checks judge the interval.
    pub fn pose(&self, interval: usize, checks: impl IntoIterator<Item = NamedCheck>) {
        let question = |check: NamedCheck| Question {
            check,
            interval,
            open: check.definition().judges.to_vec(),
            has_judged: false,
        };
        self.questions.lock().extend(checks.into_iter().map(question));
    }

    /// Asks the interval's checks until each is decided, or waits for a later stage of the experiment.
    ///
    /// # Errors
    /// A sampler has not delivered what a check reads.
    pub async fn decide(&self, interval: usize) -> Result<Decided, Error> {
        let decided = Mutex::new(Decided::default());
        let look = async || {
            let (answer, undecided) = self.ask(interval, None);
            let histories = self.histories.lock().clone();
            self.record(&answer, &histories).await;
            let mut decided = decided.lock();
            decided.ends_experiment |= answer.ends_experiment;
            decided.asks_again |= undecided.contains(&Undecided::Attempt);
            match undecided.into_iter().find(|why| matches!(why, Undecided::Lacks(_))) {
                Some(Undecided::Lacks(what)) => Err(what),
                _ => Ok(()),
            }
        };
        let asked = self.ctx.poll_until("the checks to be decided", DECIDED_WITHIN, look).await;
        asked.map_err(|late| Error::harness(late.to_string()))?;
        Ok(decided.into_inner())
    }

    /// Asks the checks that have waited for the clients' histories.
    pub async fn conclude(&self, histories: &ClientHistories) {
        let intervals = self.write(|recording| {
            recording.addresses = self.ctx.pod_addresses();
            recording.intervals.len()
        });
        for interval in 0..intervals {
            self.record(&self.ask(interval, Some(histories)).0, histories).await;
        }
    }

    /// Asks each open part of the interval's checks once. Returns the answers of those that are decided now.
    fn ask(&self, interval: usize, histories: Option<&ClientHistories>) -> (Answer, Vec<Undecided>) {
        let of_samplers = self.histories.lock();
        let known = histories.unwrap_or(&of_samplers);
        let mut all = Answer::default();
        let mut undecided = Vec::new();
        self.questions.lock().retain_mut(|question| {
            if question.interval != interval {
                return true;
            }
            let mut is_repeated = false;
            question.open.retain(|judge| {
                let mut answer = Answer::default();
                if let Err(why) = self.read_with(interval, histories, |reader| judge(reader, &mut answer)) {
                    is_repeated |= why == Undecided::Attempt;
                    undecided.push(why);
                    return true;
                }
                let history_of = |client: &str| known.get(client).map(|(_, history)| history);
                question.has_judged = question.has_judged || answer.has_judged(&history_of);
                all.judgements.append(&mut answer.judgements);
                all.ends_experiment |= answer.ends_experiment;
                false
            });
            if question.open.is_empty() && !question.has_judged {
                let finding = Finding::from(NothingJudged { check: question.check.to_string() });
                if self.is_built_in {
                    self.ctx.note(finding.to_string());
                } else {
                    self.ctx.record_gap(Subject::entry(format!("a part of {}", self.facts.scenario)), finding);
                }
            }
            !is_repeated && !question.open.is_empty()
        });
        (all, undecided)
    }

    async fn record(&self, answer: &Answer, histories: &ClientHistories) {
        let ctx = self.ctx;
        for judgement in &answer.judgements {
            match judgement {
                Judgement::Input(input, excuse) => {
                    for result in ctx.judge(histories, input.as_ref()).results {
                        ctx.record(match excuse {
                            Excuse::None => result,
                            Excuse::Starved => ctx.unless_starved(result),
                            Excuse::SlowProbes { namespace, pods } => {
                                ctx.unless_overloaded(result, namespace, pods).await
                            }
                        });
                    }
                }
                Judgement::Result(result) => ctx.record(result.as_ref().clone()),
                Judgement::Remark(remark) => ctx.remark(remark.clone()),
                Judgement::Inapplicable(why) => ctx.inapplicable(why.clone()),
                Judgement::NothingFound => {}
            }
        }
    }
}
