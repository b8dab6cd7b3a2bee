using System;
using System.IO;
using System.Threading.Tasks;

namespace Hexad.Client;

/// <summary>
/// The standard input of the portable host. .NET cannot wait for it and a socket at once, so a thread reads ahead from a pipe, and a
/// terminal is asked for keys at intervals.
/// </summary>
internal sealed class PortableInput : StandardInputStream
{
    private const int PollEveryMs = 20;

    private readonly Lazy<Stream> _input = new(Console.OpenStandardInput);
    private readonly byte[] _ahead = new byte[1];
    private Task<int>? _readAhead;

    public override bool WaitBefore(Connection connection)
    {
        for (int waitMs = 0; !connection.IsAborted && !connection.WaitReadable(waitMs); waitMs = PollEveryMs)
        {
            if (HasBuffered) return true;
            if (Console.IsInputRedirected ? (_readAhead ??= _input.Value.ReadAsync(_ahead, 0, 1)).IsCompleted : Console.KeyAvailable)
                return true;
        }

        return false;
    }

    private protected override int Fill(byte[] buffer)
    {
        if (_readAhead is null) return _input.Value.Read(buffer);
        int got = _readAhead.GetAwaiter().GetResult();
        (_readAhead, buffer[0]) = (null, _ahead[0]);
        return got;
    }
}
