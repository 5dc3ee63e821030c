# Gauntlet forwards a local port to each Service, and sets these variables.
set -eu
shop="http://$WEB_SERVICE_HOST:$WEB_SERVICE_PORT"
curl --silent --show-error --fail --max-time 3 "$shop/" | grep Welcome
curl --silent --show-error --fail --max-time 3 "$shop/cgi-bin/visits" | grep visits
