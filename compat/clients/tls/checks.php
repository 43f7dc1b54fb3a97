<?php
// phpredis with TLS, as a plain client and as a cluster client. See `run` for the arguments.
[, $cert, $key, $ca, $port, $clusterPort] = $argv;
$tls = ['local_cert' => $cert, 'local_pk' => $key, 'cafile' => $ca, 'peer_name' => 'localhost'];

$plain = new Redis();
$plain->connect('tls://127.0.0.1', (int)$port, 30, null, 0, 30, ['stream' => $tls]);
$cluster = new RedisCluster(null, ["127.0.0.1:$clusterPort"], 30, 30, false, null, $tls);
foreach ([$plain, $cluster] as $client) {
    for ($i = 0; $i < 50; $i++) {
        $value = str_repeat("php$i", 10000);
        $client->set("key$i", $value);
        if ($client->get("key$i") !== $value) throw new Exception("key$i has another value");
    }
}
