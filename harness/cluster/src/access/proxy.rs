//! Chooses the proxy through which an API server is reached. The kube crate's own choice is not used, because it
//! compares `NO_PROXY` with the proxy's address instead of the server's.

use embedded_transfer::Proxies;
use gauntlet_findings::Error;
use http::Uri;
use kube::config::Kubeconfig;

/// The `proxy-url` of the context's cluster, or else the proxy that the environment names for `server`.
///
/// # Errors
/// The proxy's URL has an unsupported scheme. This is checked here because the kube crate's error would show the
/// proxy's password.
pub fn choose(file: &Kubeconfig, context: Option<&str>, server: &Uri) -> Result<Option<Uri>, Error> {
    let proxy = proxy_in_kubeconfig(file, context).or_else(|| Proxies::from_environment().for_cluster(server));
    let Some(proxy) = proxy else { return Ok(None) };
    match proxy.scheme_str().unwrap_or_default() {
        "http" | "https" | "socks5" => Ok(Some(proxy)),
        // The library lets every SOCKS5 proxy resolve names, so `socks5h` means the same as `socks5`.
        "socks5h" => Ok(proxy.to_string().replacen("socks5h", "socks5", 1).parse().ok()),
        _ => Err(Error::input(format!("cannot use the proxy {} for {server}", proxy.host().unwrap_or_default()))
            .hint("begin its URL with http://, https:// or socks5://")),
    }
}

fn proxy_in_kubeconfig(file: &Kubeconfig, context: Option<&str>) -> Option<Uri> {
    let name = context.or(file.current_context.as_deref())?;
    let context = file.contexts.iter().find(|context| context.name == name)?.context.as_ref()?;
    let cluster = file.clusters.iter().find(|cluster| cluster.name == context.cluster)?.cluster.as_ref()?;
    cluster.proxy_url.as_ref()?.parse().ok()
}

/// A hint for a server that does not answer. `None` unless the server is reached through a proxy.
pub fn hint(file: &Kubeconfig, context: Option<&str>, server: &str) -> Option<String> {
    let proxy = choose(file, context, &server.parse().ok()?).ok()??;
    let advice = match proxy_in_kubeconfig(file, context) {
        Some(_) => "`proxy-url` in the kubeconfig names it",
        None => "add the server to NO_PROXY to reach it directly",
    };
    Some(format!("the request went to the proxy {}, which may be the cause; {advice}", proxy.host()?))
}
