// The load of bench/stages/measure, which compiles it against the client of each measured build.
// Arguments: CONTACT FIRST-HTTP-PORT VALUE-BYTES. Each line of input is "PHASE USERS" or "count", and is answered with the
// requests that succeeded and failed. Without arguments it only collects garbage, to show the collector's addresses.
using System;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Dynamo.Client;

const int Nodes = 3;
const int CachedKeys = 2000;

if (args is [])
{
    for (var i = 0; i < 20_000; i++) GC.Collect(0);
    return;
}

var (httpPort, valueBytes) = (int.Parse(args[1]), int.Parse(args[2]));
await using var db = await ConnectAsync();
long done = 0, failed = 0, inserted = 0;
var stop = new CancellationTokenSource();
Task[] users = [];
for (var key = 1; key <= CachedKeys; key += 50)
    await Task.WhenAll(Enumerable.Range(key, 50).Select(number => FillAsync($"user:{number}")));
while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
{
    if (line.Split(' ') is [var phase, var count])
    {
        stop.Cancel();
        await Task.WhenAll(users);
        stop = new CancellationTokenSource();
        var token = stop.Token;
        users = [.. Enumerable.Range(0, int.Parse(count)).Select(user => Task.Run(() =>
            phase.StartsWith("http") ? RunHttpAsync(phase == "http-miss", user, token) : RunAsync(phase, token)))];
    }
    Console.WriteLine($"{done} {failed}");
}

// On a busy machine, a process that has just started may miss the timeout.
async Task<DynamoClient> ConnectAsync()
{
    for (var attempt = 1; ; attempt++)
    {
        try
        {
            return await DynamoClient.ConnectAsync(args[0]);
        }
        catch (DynamoUnavailableException) when (attempt < 20)
        {
        }
    }
}

byte[] NewValue()
{
    var value = new byte[valueBytes];
    Random.Shared.NextBytes(value.AsSpan(0, valueBytes / 2));
    return value;
}

string CachedKey() => $"user:{1 + Random.Shared.Next(CachedKeys)}";

async Task FillAsync(string key)
{
    while (!(await db.TryOverwriteAsync(key, NewValue())).IsDone) await Task.Delay(100);
}

async Task RunAsync(string phase, CancellationToken token)
{
    while (!token.IsCancellationRequested)
    {
        var isDone = phase switch
        {
            "insert" =>
                (await db.TryPutAsync($"new:{Interlocked.Increment(ref inserted)}", NewValue(), DynamoContext.None)).IsDone,
            "overwrite" => (await db.TryOverwriteAsync(CachedKey(), NewValue())).IsDone,
            _ => (await db.TryGetAsync(CachedKey())).Value?.IsFound == true,
        };
        Interlocked.Increment(ref isDone ? ref done : ref failed);
        if (!isDone) await Task.Delay(100);
    }
}

// A bare socket, since HttpClient would take more CPU than the nodes.
async Task RunHttpAsync(bool misses, int user, CancellationToken token)
{
    using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    await socket.ConnectAsync(IPAddress.Loopback, httpPort + (user % Nodes));
    var buffer = new byte[(64 << 10) + (40 * valueBytes)];
    while (!token.IsCancellationRequested)
    {
        var path = $"/buckets/default/keys/{(misses ? "no-" : "")}{CachedKey()}";
        await socket.SendAsync(Encoding.UTF8.GetBytes($"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"));
        for (var length = 0; !IsWhole(buffer.AsSpan(0, length));)
        {
            var received = await socket.ReceiveAsync(buffer.AsMemory(length));
            length += received > 0 ? received : throw new InvalidOperationException("the node closed the connection");
        }
        var status = int.Parse(buffer.AsSpan("HTTP/1.1 ".Length, 3));
        var isDone = misses ? status == 404 : status is 200 or 300;
        Interlocked.Increment(ref isDone ? ref done : ref failed);
    }
}

static bool IsWhole(ReadOnlySpan<byte> response)
{
    var headBytes = response.IndexOf("\r\n\r\n"u8);
    if (headBytes < 0) return false;
    var name = "Content-Length: "u8;
    var length = response[(response.IndexOf(name) + name.Length)..];
    return response.Length >= headBytes + 4 + int.Parse(length[..length.IndexOf((byte)'\r')]);
}
