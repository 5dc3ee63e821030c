//! Builds the faults that damage files on the volumes of a store's members.

use super::DamagedFiles;
use super::victims::{self, Victim};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::member_files::{DamageStays, MemberFilesDamaged, pvcs_of};
use gauntlet_findings::{Error, findings};
use gauntlet_recording::{Proof, Subject};

findings! {
    DamageMayBeUnread = "damage-may-be-unread"
        => "the member is ready despite the damaged files, and other members may have answered the clients' reads";
}

/// One fault for each victim. The victims must be a minority, since no store promises to survive damage to half of its
/// members.
pub(super) fn damaged(
    ctx: &ScenarioContext,
    settings: &DamagedFiles,
    victims: &[Victim],
) -> Result<Vec<MemberFilesDamaged>, Error> {
    let snapshot = ctx.view().snapshot();
    let mut faults = Vec::new();
    for Victim { workload, pod, .. } in victims {
        let peers = victims::members(ctx, workload);
        let members: usize = peers.iter().filter_map(|peer| peer.counts(&snapshot)).map(|(_, all)| all as usize).sum();
        let hit = victims.iter().filter(|victim| peers.contains(&victim.workload)).count();
        if 2 * hit >= members {
            let name = &workload.name;
            return Err(Error::input(format!(
                "`damage-files` needs a minority, and {hit} of {members} of {name} is none"
            )));
        }
        let pvcs = pvcs_of(pod, ctx.cluster(), &ctx.run);
        faults.push(MemberFilesDamaged::new(pod, pvcs, &settings.named, ctx.seed.derive("damage")));
    }
    Ok(faults)
}

/// Records a gap in test coverage if a member still has its damaged files after the fault was healed. The clients may
/// never have read the damaged data.
pub fn record_kept_damage(ctx: &ScenarioContext, healing: &Proof) {
    if let Proof::Shown(finding) = healing
        && let Some(DamageStays { pod }) = finding.read()
    {
        ctx.record_gap(Subject::entry(format!("the content of the damaged files of {pod}")), DamageMayBeUnread.into());
    }
}
