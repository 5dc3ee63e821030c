//! The check and the finding for a server whose certificate does not cover the host name that clients connect to.

use crate::check_kinds;
use gauntlet_findings::findings;
use gauntlet_findings::words::list;
use gauntlet_model::contract::store_settings::NameNotCovered;

check_kinds! {
    pub NAMES_COVERED = "names-covered", "certificates of {subject} cover the host names that clients use";
}

findings! {
    pub NamesNotCovered { certificates: Vec<NameNotCovered> } = "names-not-covered"
        => names_not_covered(certificates)
        => "{finding}";
}

fn names_not_covered(certificates: &[NameNotCovered]) -> String {
    let certificates = certificates.iter().map(|NameNotCovered { server, name, covers }| {
        let covers = if covers.is_empty() { "no name".to_owned() } else { list(covers) };
        format!("the certificate of {server} does not cover {name}; it covers {covers}")
    });
    certificates.collect::<Vec<String>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_names_are_shown_without_rustls_wrappers() {
        let presented = ["DnsName(\"*.nats.shop.svc\")", "IpAddress(10.0.0.1)", "DirectoryName"].map(str::to_owned);
        let covers = NameNotCovered::new("nats-0", "nats-0.bank.svc", &presented).covers;
        assert_eq!(covers, ["*.nats.shop.svc", "10.0.0.1", "DirectoryName"]);
    }
}
