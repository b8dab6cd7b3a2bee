using System;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Bench.Limits;

/// <summary>Writes and reads keys of its own. Each value begins with its key, so that a value of another key is noticed.</summary>
internal sealed class HonestClient(int port, int number, ulong seed)
{
    private const int Keys = 100_000, Pipeline = 32, MaxFiller = 2_000;
    private static readonly byte[] filler = Encoding.ASCII.GetBytes(new string('x', MaxFiller));
    private readonly SeededRandom _random = new(seed);

    public long Commands { get; private set; }

    /// <summary>Writes for which there was no memory.</summary>
    public long Refused { get; private set; }

    /// <summary>Replies that have the value of another key.</summary>
    public int Wrong { get; private set; }

    public void Run(CancellationToken stop)
    {
        string[] read = new string[Pipeline];
        while (!stop.IsCancellationRequested)
        {
            try
            {
                using Connection connection = Connection.Open(new Endpoint("127.0.0.1", port));
                while (!stop.IsCancellationRequested) Exchange(connection, read);
            }
            catch (ConnectionException)
            {
                // The memory for clients was exceeded, and this one was among the largest.
            }
        }
    }

    private void Exchange(Connection connection, string[] read)
    {
        for (int i = 0; i < Pipeline; i++)
        {
            string key = $"client:{number}:{_random.Below(Keys)}";
            read[i] = "";
            int kind = _random.Below(10);
            if (kind < 5)
            {
                byte[] value = [.. Encoding.ASCII.GetBytes(key + "|"), .. filler.AsSpan(0, _random.Below(MaxFiller))];
                // Without an expiry, volatile policies find nothing to evict.
                connection.Write("SET"u8.ToArray(), Encoding.ASCII.GetBytes(key), value, "EX"u8.ToArray(), "3600"u8.ToArray());
            }
            else if (kind == 5)
            {
                connection.Write("DEL", key);
            }
            else
            {
                connection.Write("GET", key);
                read[i] = key;
            }
        }

        for (int i = 0; i < Pipeline; i++)
        {
            Reply reply = connection.Read();
            Commands++;
            if (reply.IsError) Refused++;
            else if (read[i].Length > 0 && !reply.IsNull && !reply.StartsWith(Encoding.ASCII.GetBytes(read[i] + "|"))) Wrong++;
        }
    }
}
