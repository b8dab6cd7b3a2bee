using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Hexad.Bench.Persistence;

/// <summary>
/// Connections that each send a batch of SET or GET, perhaps with WAIT 1 at its end, and the next batch when all replies have come. One
/// thread serves them, and checks every byte of the replies.
/// </summary>
internal sealed class BatchLoad(int connections, int pipeline, bool writes, bool waits = false)
{
    /// <summary>The number of keys. Any run of this many requests uses each once.</summary>
    public const int Keys = 1_000_000;

    private const int Digits = 6, Stride = 618_033, SilenceUs = 20_000_000;
    private static readonly string Value = $"$32\r\n{new string('x', 32)}\r\n";
    private readonly string _request =
        writes ? $"*3\r\n$3\r\nSET\r\n$10\r\nkey:000000\r\n{Value}" : "*2\r\n$3\r\nGET\r\n$10\r\nkey:000000\r\n";
    private int _key;

    /// <summary>Sends for a duration, and at least a number of requests. Returns their number, the time, and a batch's median.</summary>
    public (long Requests, double Seconds, double MedianUs) Run(int port, TimeSpan duration, long leastRequests = 0)
    {
        byte[] batch = Batch(_request, "*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$1\r\n0\r\n");
        byte[] expected = Batch(writes ? "+OK\r\n" : Value, ":1\r\n");
        byte[] buffer = new byte[expected.Length];
        Dictionary<Socket, Line> lines = Enumerable.Range(0, connections).ToDictionary(_ => Connect(port), static _ => new Line());
        List<long> ticks = [];
        List<Socket> ready = [];
        long start = Stopwatch.GetTimestamp();
        foreach ((Socket socket, Line line) in lines) Send(socket, line, batch);
        while (lines.Count > 0)
        {
            ready.Clear();
            ready.AddRange(lines.Keys);
            if (ready.Count > 1) Socket.Select(ready, null, null, SilenceUs);
            if (ready.Count == 0) throw new TimeoutException($"port {port} does not reply");
            foreach (Socket socket in ready)
            {
                Line line = lines[socket];
                Span<byte> piece = buffer.AsSpan(0, socket.Receive(buffer));
                if (piece.IsEmpty || !expected.AsSpan(line.Received).StartsWith(piece))
                    throw new InvalidDataException($"port {port} has replied \"{Encoding.Latin1.GetString(piece)}\"");
                if ((line.Received += piece.Length) < expected.Length) continue;
                ticks.Add(Stopwatch.GetTimestamp() - line.SentAt);
                if (Stopwatch.GetElapsedTime(start) < duration || (long)ticks.Count * pipeline < leastRequests) Send(socket, line, batch);
                else if (lines.Remove(socket)) socket.Dispose();
            }
        }

        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        ticks.Sort();
        return ((long)ticks.Count * pipeline, seconds, ticks[ticks.Count / 2] * 1e6 / Stopwatch.Frequency);
    }

    private static Socket Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = SilenceUs / 1000,
        };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private byte[] Batch(string each, string afterWait) =>
        Encoding.Latin1.GetBytes(string.Concat(Enumerable.Repeat(each, pipeline)) + (waits ? afterWait : ""));

    private void Send(Socket socket, Line line, byte[] batch)
    {
        int end = _request.IndexOf("key:", StringComparison.Ordinal) + "key:".Length + Digits;
        for (int i = 0; i < pipeline; i++, end += _request.Length)
        {
            _key = (_key + Stride) % Keys;
            for (int at = end - 1, rest = _key; at >= end - Digits; at--, rest /= 10) batch[at] = (byte)('0' + (rest % 10));
        }

        (line.Received, line.SentAt) = (0, Stopwatch.GetTimestamp());
        socket.Send(batch);
    }

    private sealed class Line
    {
        public int Received { get; set; }

        public long SentAt { get; set; }
    }
}
