# shellcheck shell=sh
# Finds and reads the container's secrets, for the entry point and the health check.

# read_secret NAME [FILE]: prints the first line of FILE, or else of /run/secrets/NAME if that exists.
read_secret() {
	[ -n "$2" ] || [ -e "/run/secrets/$1" ] || return 0
	file=${2:-/run/secrets/$1}
	# Windows editors add a byte order mark and carriage returns.
	secret=$(LC_ALL=C sed 's/^\xef\xbb\xbf//; s/\r$//; q' "$file") || secret=
	if [ -z "$secret" ]; then
		echo "The secret file $file is empty or cannot be read." >&2
		return 1
	fi
	printf %s "$secret"
}

read_password() { read_secret orrery_password "${ORRERY_PASSWORD_FILE:-${REDIS_PASSWORD_FILE:-}}"; }
read_peer_secret() { read_secret orrery_peer_secret "${ORRERY_PEER_SECRET_FILE:-}"; }

escape() { printf %s "$1" | LC_ALL=C sed 's/["\\]/\\&/g'; }

# If ORRERY_TLS_DIR is set, prints the settings of a node that speaks only TLS. The files have the names that
# Kubernetes gives them.
tls_settings() {
	[ -n "${ORRERY_TLS_DIR:-}" ] || return 0
	folder=$(escape "$ORRERY_TLS_DIR")
	cat <<END
port 0
tls-port 6379
tls-cluster yes
tls-cert-file "$folder/tls.crt"
tls-key-file "$folder/tls.key"
tls-ca-cert-file "$folder/ca.crt"
tls-auto-reload-interval 10
END
}
