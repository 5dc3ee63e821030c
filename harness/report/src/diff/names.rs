//! Removes the generated suffixes from pod names, so that the pods of two runs can be compared.

/// Turns `web-98d69bb67-8kcb4` into `web-*`. Stable names are unchanged.
pub(super) fn stable_name(name: &str) -> String {
    // The alphabet of Kubernetes' generated suffixes, chosen so that they form no words.
    let is_generated = |part: &str| part.chars().all(|c| "bcdfghjklmnpqrstvwxz2456789".contains(c));
    let Some((owner, _)) = name.rsplit_once('-').filter(|(_, last)| last.len() == 5 && is_generated(last)) else {
        return name.to_owned();
    };
    let is_template_hash = |part: &str| (6..=10).contains(&part.len()) && is_generated(part);
    let owner = owner.rsplit_once('-').filter(|(_, part)| is_template_hash(part)).map_or(owner, |(owner, _)| owner);
    format!("{owner}-*")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_suffixes_are_replaced_by_a_wildcard() {
        for (name, expected) in [
            ("cordum-scheduler-7d88d5d97-6tbtl", "cordum-scheduler-*"),
            ("cordum-redis-cluster-init-wtzxl", "cordum-redis-cluster-init-*"),
            ("cordum-redis-0", "cordum-redis-0"),
            ("cordum-redis-proxy", "cordum-redis-proxy"),
        ] {
            assert_eq!(stable_name(name), expected);
        }
    }
}
