//! Certificates generated for each run. Their keys exist only in memory and in the cluster's Secrets. The keys of the
//! certificate authorities exist only in memory.

use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::contract::prerequisites::{Authority, Certificate, KeyUsage, TlsKey};
use parking_lot::Mutex;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// An authority that signs certificates for one run.
pub struct Issuer {
    issuer: CertifiedIssuer<'static, KeyPair>,
}

impl Issuer {
    /// # Errors
    /// Key generation failed.
    pub fn new(authority: &Authority) -> Result<Self, Error> {
        let doing = || format!("cannot create the certificate authority `{}`", authority.name.value);
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, authority.common_name.as_str());
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate().with_context(doing)?;
        Ok(Self { issuer: CertifiedIssuer::self_signed(params, key).with_context(doing)? })
    }

    /// The data of the certificate's secret, in PEM.
    ///
    /// # Errors
    /// A name is invalid in a certificate, or key generation failed.
    pub fn issue(&self, certificate: &Certificate) -> Result<BTreeMap<String, String>, Error> {
        let doing = || format!("cannot issue the certificate of `{}`", certificate.secret.value);
        let mut params = CertificateParams::new(certificate.dns_names.clone()).with_context(doing)?;
        params.distinguished_name.push(DnType::CommonName, &certificate.common_name);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyEncipherment];
        params.extended_key_usages = certificate.usage.iter().copied().map(purpose).collect();
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate().with_context(doing)?;
        let signed = params.signed_by(&key, &self.issuer).with_context(doing)?;
        let value = |wanted: TlsKey| match wanted {
            TlsKey::Certificate => signed.pem(),
            TlsKey::PrivateKey => key.serialize_pem(),
            TlsKey::Authority => self.issuer.pem(),
        };
        let keys = certificate.keys.iter().map(|wanted| (wanted.name().to_owned(), *wanted));
        Ok(keys.chain(certificate.aliases.clone()).map(|(key, wanted)| (key, value(wanted))).collect())
    }
}

/// The issuer of each certificate of a run. Clones share this state, and the keys are dropped with the last clone.
#[derive(Clone, Default)]
pub struct Signers {
    /// The issued certificates, keyed by their PEM text.
    issued: Arc<Mutex<BTreeMap<String, Signed>>>,
}

struct Signed {
    issuer: Arc<Issuer>,
    certificate: Certificate,
}

impl Signers {
    /// As [`Issuer::issue`], and records the issuer.
    pub(crate) fn issue(
        &self,
        issuer: &Arc<Issuer>,
        certificate: &Certificate,
    ) -> Result<BTreeMap<String, String>, Error> {
        let data = issuer.issue(certificate)?;
        if let Some(pem) = data.get(TlsKey::Certificate.name()) {
            let signed = Signed { issuer: issuer.clone(), certificate: certificate.clone() };
            self.issued.lock().insert(pem.clone(), signed);
        }
        Ok(data)
    }

    /// Issues a replacement for the certificate `pem`, with a new key and from the same authority, and returns the data
    /// for its Secret. Returns `None` if `pem` was not issued through these `Signers`.
    pub fn renewed(&self, pem: &str) -> Result<Option<BTreeMap<String, String>>, Error> {
        let issued = self.issued.lock();
        let found = issued.get(pem).map(|signed| (signed.issuer.clone(), signed.certificate.clone()));
        drop(issued);
        found.map(|(issuer, certificate)| self.issue(&issuer, &certificate)).transpose()
    }
}

/// A self-signed certificate for one host name, followed by its key, in PEM.
pub fn self_signed(host: &str) -> Result<String, Error> {
    let made = rcgen::generate_simple_self_signed([host.to_owned()])
        .with_context(|| format!("cannot create a certificate for {host}"))?;
    Ok(format!("{}{}", made.cert.pem(), made.signing_key.serialize_pem()))
}

fn purpose(usage: KeyUsage) -> ExtendedKeyUsagePurpose {
    match usage {
        KeyUsage::Server => ExtendedKeyUsagePurpose::ServerAuth,
        KeyUsage::Client => ExtendedKeyUsagePurpose::ClientAuth,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;
    use x509_parser::pem::parse_x509_pem;

    #[test]
    fn only_certificates_issued_here_can_be_renewed() {
        let authority: Authority = yaml::parse("a", "{name: a, commonName: Shop}").unwrap();
        let certificate = "{secret: c, namespace: shop, authority: a, commonName: client, usage: [client]}";
        let certificate: Certificate = yaml::parse("c", certificate).unwrap();
        let signers = Signers::default();
        let issuer = Arc::new(Issuer::new(&authority).unwrap());
        let issued = signers.issue(&issuer, &certificate).unwrap();
        let key = TlsKey::Certificate.name();
        let renewed = signers.clone().renewed(&issued[key]).unwrap().expect("it was signed here");

        let is_valid = |pem: &str| {
            let (_, pem) = parse_x509_pem(pem.as_bytes()).unwrap();
            let parsed = pem.parse_x509().unwrap();
            (parsed.subject().to_string(), parsed.validity().is_valid())
        };
        assert_eq!(is_valid(&issued[key]), ("CN=client".to_owned(), true));
        assert_eq!(is_valid(&renewed[key]), ("CN=client".to_owned(), true));
        assert_ne!(renewed[key], issued[key]);
        assert_eq!(renewed[TlsKey::Authority.name()], issued[TlsKey::Authority.name()]);

        let foreign = issuer.issue(&certificate).unwrap();
        assert!(signers.renewed(&foreign[key]).unwrap().is_none());
    }
}
