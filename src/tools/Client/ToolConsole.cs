using System;
using System.IO;
using System.IO.Pipes;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>
/// The standard streams of a tool, and whether they are a terminal. Tests pass streams of their own. Output is buffered until
/// <see cref="Flush"/>, or until there are 32 KB of it.
/// </summary>
public sealed class ToolConsole(Stream input, Stream output, Stream error)
{
    private const int PendingLimitBytes = 32 * 1024;
    private readonly ByteText _line = new();
    private readonly ByteText _pending = new();
    private readonly DumbTerminal _dumb = new();

    /// <summary>The standard input.</summary>
    public Stream Input { get; } = input;

    /// <summary>Whether the input is a terminal.</summary>
    public bool InputIsTerminal { get; init; }

    /// <summary>Whether the output is a terminal.</summary>
    public bool OutputIsTerminal { get; init; }

    /// <summary>Whether standard error is a terminal.</summary>
    public bool ErrorIsTerminal { get; init; }

    /// <summary>Whether an operator is there to answer a question.</summary>
    public bool IsInteractive { get => field || (InputIsTerminal && OutputIsTerminal); private init; }

    /// <summary>What <see cref="OpenProgress"/> has returned.</summary>
    public ProgressLine? Progress { get; private set; }

    /// <summary>Whether the terminal knows no escape sequences, so that they are left out of text.</summary>
    public bool IsDumb { get; init; }

    /// <summary>
    /// Whether the tool only prints, and so ends with an <see cref="IOException"/> when the reader of its output has gone. Other tools
    /// finish their work.
    /// </summary>
    public bool NeedsReader { get; set; }

    /// <summary>Whether the tool is a service, which drops the text that its output does not take, as on a full disk.</summary>
    public bool OutlivesOutput { get; set; }

    /// <summary>Whether the output is a pipe that nobody reads any more.</summary>
    public bool IsReaderGone { get; private set; }

    /// <summary>The console of this process.</summary>
    /// <param name="fakesTerminal">Whether to write as if the output were a terminal.</param>
    public static ToolConsole OfProcess(bool fakesTerminal = false) =>
        new(StandardInputStream.Open(), PipeOutput.Open(), Console.OpenStandardError())
    {
        InputIsTerminal = !Console.IsInputRedirected,
        OutputIsTerminal = fakesTerminal || !Console.IsOutputRedirected,
        ErrorIsTerminal = !Console.IsErrorRedirected,
        IsDumb = Environment.GetEnvironmentVariable("TERM") is "dumb" or "cons25" or "emacs",
    };

    /// <summary>A console with the same input whose output goes to standard error.</summary>
    public ToolConsole OnStandardError() =>
        new(Input, error, error) { InputIsTerminal = InputIsTerminal, IsDumb = IsDumb, Progress = Progress };

    /// <summary>The same for all text of a tool whose output is a document. It asks at least the questions that this one would.</summary>
    public ToolConsole BesideDocument() => new(Input, error, error)
    {
        InputIsTerminal = InputIsTerminal,
        OutputIsTerminal = ErrorIsTerminal,
        ErrorIsTerminal = ErrorIsTerminal,
        IsInteractive = IsInteractive,
        IsDumb = IsDumb,
    };

    /// <summary>
    /// Shows progress on standard error until the result is disposed. Null if that is no terminal or a dumb one, or if the output is a
    /// pipe, whose reader may write to the same terminal.
    /// </summary>
    public ProgressLine? OpenProgress() =>
        Progress = ErrorIsTerminal && !IsDumb && output is not PipeStream ? new ProgressLine(error) : null;

    /// <summary>Writes to the output.</summary>
    public void Write(string text)
    {
        _pending.Add(IsDumb ? _dumb.Translate(text) : text);
        if (_pending.Length > PendingLimitBytes) Flush();
    }

    /// <summary>Writes to the output.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (IsDumb && bytes.Contains((byte)'\n')) _dumb.EndLine();
        _pending.Add(bytes);
        if (_pending.Length > PendingLimitBytes) Flush();
    }

    /// <summary>Writes a line to the output.</summary>
    public void WriteLine(string text) => Write(text + "\n");

    /// <summary>Flushes the output, then writes to standard error.</summary>
    public void WriteError(string text)
    {
        Flush();
        byte[] bytes = LosslessUtf8.GetBytes(text);
        using IDisposable? hidden = Progress?.GiveWay(bytes);
        error.Write(bytes);
        error.Flush();
    }

    /// <summary>Writes the buffered output.</summary>
    public void Flush()
    {
        if (_pending.Length == 0) return;
        try
        {
            using IDisposable? hidden = Progress?.GiveWay(_pending.Bytes);
            if (!IsReaderGone) output.Write(_pending.Bytes);
            if (!IsReaderGone) output.Flush();
        }
        catch (IOException) when (output is PipeStream || OutlivesOutput)
        {
            IsReaderGone = output is PipeStream;
        }

        _pending.Clear();
        if (IsReaderGone && NeedsReader) throw new IOException("Broken pipe");
    }

    /// <summary>Reads the next line, without its line end; null at the end of the input.</summary>
    public string? ReadLine()
    {
        Flush();
        _line.Clear();
        Span<byte> one = stackalloc byte[1];
        while (Input.Read(one) == 1)
        {
            // The terminal has echoed it.
            Progress?.GiveWay(one).Dispose();
            if (one[0] == (byte)'\n') return _line.ToString();
            _line.Add(one);
        }

        return _line.Length > 0 ? _line.ToString() : null;
    }

    /// <summary>Waits for input or for data from a server; returns whether there is only input.</summary>
    public bool HasInputBefore(Connection connection)
    {
        Flush();
        return Input is StandardInputStream standard ? standard.WaitBefore(connection) : !connection.WaitReadable(0);
    }

    /// <summary>Reads the rest of the input.</summary>
    public byte[] ReadToEnd()
    {
        Flush();
        var all = new MemoryStream();
        Input.CopyTo(all);
        return all.Length == all.Capacity ? all.GetBuffer() : all.ToArray();
    }
}
