//! The macro and the types that define the table of faults.

use gauntlet_checks::experiment::recording::Effect;
use gauntlet_model::Capability;

/// What the targets of a fault stand for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Hits {
    Pods,
    Nodes,
    Workloads,
    /// The fault has no targets.
    Other,
}

/// The static properties of a fault, which do not depend on a cluster.
#[derive(Clone, Copy)]
pub struct Kind {
    pub hits: Hits,
    pub effect: Effect,
    pub lasts: bool,
    pub needs: Option<Capability>,
}

pub const OTHER: Kind = Kind { hits: Hits::Other, effect: Effect::Other, lasts: true, needs: None };
pub const ON_PODS: Kind = Kind { hits: Hits::Pods, ..OTHER };
pub const ON_NODES: Kind = Kind { hits: Hits::Nodes, ..OTHER };
pub const ON_WORKLOADS: Kind = Kind { hits: Hits::Workloads, ..OTHER };

impl Kind {
    /// What the fault does, as checks see it.
    pub fn has(self, effect: Effect) -> Self {
        Self { effect, ..self }
    }

    /// The fault happens once, and leaves nothing to heal.
    pub fn at_once(self) -> Self {
        Self { lasts: false, ..self }
    }

    /// The fault is possible only on a cluster with this capability.
    pub fn needs(self, capability: Capability) -> Self {
        Self { needs: Some(capability), ..self }
    }
}

/// Declares the enum `Fault` from rows of the form `Name(settings: Type): KIND => INJECTION;`. The first line names the
/// variables that each `INJECTION` can use: the `Site`, its context and its resolved targets.
macro_rules! faults {
    (
        |$site:ident, $ctx:ident, $resolved:ident|
        $($(#[$doc:meta])+ $name:ident $(($settings:ident: $type:ty))?: $kind:expr => $injection:expr;)+
    ) => {
        /// The kind of fault, and its target.
        #[derive(Debug, Clone, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        #[serde(deny_unknown_fields, rename_all = "kebab-case")]
        pub enum Fault {
            $($(#[$doc])+ $name $(($type))?,)+
        }

        #[allow(unused_variables, reason = "a row need not read its settings")]
        impl Fault {
            fn kind(&self) -> Kind {
                match self {
                    $(Self::$name $(($settings))? => $kind,)+
                }
            }

            async fn injection(&self, $site: Site<'_>) -> Result<Injection, Error> {
                let Site { ctx: $ctx, resolved: $resolved, .. } = $site;
                Ok(match self {
                    $(Self::$name $(($settings))? => $injection,)+
                })
            }

            /// The targets that the fault hits, without the other side of a partition.
            pub fn own_targets(&self) -> Option<&Targets> {
                match self {
                    $(Self::$name $(($settings))? => None $(.or($settings.targets()))?,)+
                }
            }

            /// Mutable access to the fault's [`Self::pods`] or [`Self::whole_workloads`].
            pub fn targets_mut(&mut self) -> Option<&mut Targets> {
                match self {
                    $(Self::$name $(($settings))? => None $(.or($settings.targets_mut()))?,)+
                }
            }
        }
    };
}

pub(super) use faults;
