<?php
// adapter.php TIMEOUT plain|cluster PORT...

function connect(int $timeout, string $mode, string ...$ports): Redis|RedisCluster
{
    if ($mode === 'cluster') {
        return new RedisCluster(null, array_map(fn ($port) => "127.0.0.1:$port", $ports), $timeout, $timeout);
    }
    $client = new Redis();
    $client->connect('127.0.0.1', (int) $ports[0], $timeout, null, 0, $timeout);
    return $client;
}

function scan(Redis|RedisCluster $client, string $pattern): array
{
    $found = [];
    foreach ($client instanceof Redis ? [null] : $client->_masters() as $master) {
        $cursor = null;
        do {
            $page = $master ? $client->scan($cursor, $master, $pattern) : $client->scan($cursor, $pattern);
            array_push($found, ...($page ?: []));
        } while ($cursor != 0);
    }
    return $found;
}

while ($line = fgets(STDIN)) {
    $arguments = json_decode($line);
    $method = array_shift($arguments);
    try {
        $client ??= connect(...array_slice($argv, 1));
        $result = match ($method) {
            'connect' => true,
            'scan' => scan($client, ...$arguments),
            default => $client->$method(...$arguments),
        };
        $answer = $result === false ? ['error' => $client->getLastError()] : ['result' => $result];
    } catch (Throwable $error) {
        $client = null; // Connects again, as the next web request would.
        $answer = ['error' => $error->getMessage()];
    }
    fwrite(STDOUT, json_encode($answer) . "\n");
}
