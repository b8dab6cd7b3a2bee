using System;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using Hexad.Core;

namespace Hexad.Bench.Limits;

/// <summary>Tries to fill the memory of the server past its keys, in one way after the other.</summary>
internal sealed class HostileClient(int port, int attack, ulong seed)
{
    private const int AttackKinds = 9, AttackMs = 3_000, BlockBytes = 1_000_000;
    private static readonly byte[] block = Encoding.ASCII.GetBytes(new string('y', BlockBytes));
    private readonly SeededRandom _random = new(seed);

    /// <summary>How many attacks there were.</summary>
    public int Attacks { get; private set; }

    public void Run(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { SendTimeout = 500 };
            try
            {
                socket.Connect("127.0.0.1", port);
                Attacks++;
                long end = Environment.TickCount64 + AttackMs;
                int kind = attack >= 0 ? attack : _random.Below(AttackKinds);
                Attack(socket, kind, () => !stop.IsCancellationRequested && Environment.TickCount64 < end);
            }
            catch (SocketException)
            {
                // It was thrown out, or the server does not take more.
            }
        }
    }

    private void Attack(Socket socket, int kind, Func<bool> goesOn)
    {
        switch (kind)
        {
            case 0:
                // Replies that nobody reads.
                Send(socket, "SET", "large", Encoding.ASCII.GetString(block));
                while (goesOn()) Send(socket, "GET", "large");
                break;
            case 1:
                // An argument that does not end.
                socket.Send("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000000\r\n"u8);
                while (goesOn()) socket.Send(block);
                break;
            case 2:
                Send(socket, "MULTI");
                while (goesOn()) Send(socket, "SET", "queued", Encoding.ASCII.GetString(block));
                break;
            case 3:
                for (int i = 0; goesOn(); i++) Send(socket, "SUBSCRIBE", new string('c', 1_000) + i);
                break;
            case 4:
                Send(socket, "CLIENT", "TRACKING", "ON");
                while (goesOn()) Send(socket, "GET", $"client:{_random.Below(45)}:{_random.Below(100_000)}");
                break;
            case 5:
                for (int i = 0; goesOn(); i++) Send(socket, "WATCH", new string('w', 1_000) + i);
                break;
            case 6:
                // More arguments than anybody needs.
                socket.Send("*1000000\r\n"u8);
                while (goesOn()) socket.Send("$1\r\na\r\n"u8);
                break;
            case 7:
                string script = "local t = {} for i = 1, 1e5 do t[i] = ARGV[1] .. i end return #t";
                while (goesOn()) Send(socket, "EVAL", script, "0", new string('z', 100));
                break;
            default:
                byte[] noise = new byte[10_000];
                for (int i = 0; i < noise.Length; i++) noise[i] = (byte)_random.Below(256);
                while (goesOn()) socket.Send(noise);
                break;
        }
    }

    private static void Send(Socket socket, params string[] words)
    {
        var text = new StringBuilder($"*{words.Length}\r\n");
        foreach (string word in words) text.Append('$').Append(word.Length).Append("\r\n").Append(word).Append("\r\n");
        socket.Send(Encoding.ASCII.GetBytes(text.ToString()));
    }
}
