using System;
using System.IO;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;

using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Steps that let inputs in, as long scripts do.</summary>
public sealed class LongStepTests : TlsScene
{
    private const int StepCount = 20;

    public static TheoryData<string> GroundsOfLoop => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(GroundsOfLoop))]
    public void Timers_run_between_long_steps_that_each_append_to_a_file(string ground)
    {
        string path = Path.GetTempFileName();
        int steps = 0, ticksBetween = 0;
        bool isInStep = false;
        using (ScriptedNode node = new(ground) { OnEndBatch = Step, OnTick = _ => ticksBetween += isInStep || steps == StepCount ? 0 : 1 })
        {
            node.Start();
            for (int i = 0; i < StepCount; i++) Assert.Equal("done Append None", node.Next());
        }

        File.Delete(path);
        Assert.InRange(ticksBetween, (StepCount / 2) - 1, StepCount);

        void Step(ScriptedNode node)
        {
            if (steps == StepCount) return;
            steps++;
            isInStep = true;
            node.Host.Pump();
            isInStep = false;
            node.Host.Submit(new FileWork { Worker = Worker.State, Verb = FileVerb.Append, Path = path, Bytes = new byte[1] });
            node.Wake = default;
        }
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void A_request_that_comes_with_the_end_of_a_handshake_leaves_the_bytes_of_a_long_step_alone(string ground)
    {
        bool hasOther = false;
        using ScriptedNode node = Start(ground, n => n.OnReceivedInPlace = (self, _, bytes) =>
        {
            hasOther = !bytes.SequenceEqual("long"u8);
            if (hasOther) return;
            self.Note("began");
            PumpUntil(self, () => hasOther);
            self.Note(Encoding.ASCII.GetString(bytes));
        });
        using SslStream first = Connect();
        first.Write("long"u8);
        Assert.Equal("began", node.Next());
        using var second = new SslStream(new EagerConnection(Port));
        second.AuthenticateAsClient(Options(null));
        second.Write("AUTH secret"u8);
        Assert.Equal("long", node.Next());
    }

    private static void PumpUntil(ScriptedNode node, Func<bool> isOver) => Patience.Until(() =>
    {
        node.Host.Pump();
        return isOver();
    }, "the long step has got what it waits for");

    /// <summary>Sends the end of a TLS 1.3 handshake in one segment with the first request.</summary>
    private sealed class EagerConnection(int port) : NetworkStream(ScriptedNode.Client("127.0.0.1", port), ownsSocket: true)
    {
        private byte[] _held = [];
        private int _writeCount;

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            _held = [.. _held, .. buffer];
            if (++_writeCount == 2) return;
            Socket.Send(_held);
            _held = [];
        }
    }
}
