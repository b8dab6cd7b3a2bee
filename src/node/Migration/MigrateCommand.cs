using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>What one MIGRATE asks for.</summary>
public sealed record MigrateRequest(string Host, int Port, long Database, int TimeoutMs)
{
    public bool Copies { get; set; }

    public bool Replaces { get; set; }

    /// <summary>The user to log in as at the target; null: only a password, or nothing.</summary>
    public byte[]? User { get; set; }

    public byte[]? Password { get; set; }
}

/// <summary>MIGRATE: the arguments. <see cref="KeyMigrations"/> moves the keys.</summary>
public static class MigrateCommand
{
    private const int DefaultTimeoutMs = 1000;

    [Command("MIGRATE", arity: -6, Flags.Write, Group.Generic, since: "2.6.0",
        syntax: "host port:integer key-selector:(key:key | empty-string:'\"\"') destination-db:integer timeout:integer [COPY^3.0.0] " +
            "[REPLACE^3.0.0] " +
            "[authentication:(AUTH auth=password^4.0.7 | AUTH2 auth2:{username password}^6.0.0)] [KEYS keys:key=key^3.0.6+]",
        Categories = Acl.Keyspace | Acl.Dangerous, Tips = "nondeterministic_output",
        Summary = "Moves keys to another Redis instance: the target creates them, then they are deleted here.",
        Complexity = "O(N) to serialize the values, to send them and to create them at the target, where N is their size.",
        History =
        [
            "3.0.0|Added the `COPY` and `REPLACE` options.",
            "3.0.6|Added the `KEYS` option.",
            "4.0.7|Added the `AUTH` option.",
            "6.0.0|Added the `AUTH2` option.",
        ], Traits = Traits.MigratesKeys)]
    [Key(3, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    [Key("KEYS", KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete | KeyFlags.Incomplete, StartFrom = -2, Last = -1)]
    public static void Migrate(ref CommandContext call, Session session, ServingModule serving, KeyMigrations keyMigrations)
    {
        int firstKey = 3, keyCount = 1;
        if (!TryOptions(ref call, session, serving, out Options options)) return;
        if (options.KeysAt > 0)
        {
            if (call[3].Length > 0)
            {
                call.Reply.Error("ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"u8);
                return;
            }

            (firstKey, keyCount) = (options.KeysAt, call.Count - options.KeysAt);
        }

        if (!call.TryLong(5, out long timeoutMs) || !call.TryLong(4, out long database)) return;
        var request = new MigrateRequest(Encoding.UTF8.GetString(call[1]), PortOf(call[2]), database, timeoutMs is > 0 and <= int.MaxValue
            ? (int)timeoutMs : DefaultTimeoutMs)
        {
            Copies = options.Copies,
            Replaces = options.Replaces,
            User = options.User,
            Password = options.Password,
        };
        var keys = new List<byte[]>();
        for (int i = 0; i < keyCount; i++)
            if (call.Db.Peek(call[firstKey + i]).Found) keys.Add(call[firstKey + i].ToArray());
        var families = new KeyFamilies(call.Services, call.Db, keys, request.Copies);
        if (keys.Count == 0) call.Reply.Simple("NOKEY"u8);
        else if (session.Link is null) call.Reply.Error("ERR MIGRATE cannot be called from a script"u8);
        else if (MayMove(call.Row, session, serving, families.Sent[keys.Count..])) keyMigrations.Begin(session, request, call.Db, families);
        else call.Reply.Error("NOPERM No permissions to access a key that a compaction rule links with these keys"u8);
    }

    // Each is checked as if it were the only key of the call.
    private static bool MayMove(CommandRow row, Session session, ServingModule serving, List<byte[]> unnamed) => unnamed.TrueForAll(key =>
    {
        ReadOnlySpan<ArgumentRange> ranges = [default, default, default, new(0, key.Length), default, default];
        return serving.AccessControl.Check(session, row, new Arguments(key, ranges), CallOrigin.TopLevel, out _) == Denial.None;
    });

    private struct Options
    {
        public bool Copies, Replaces;
        public byte[]? User, Password;
        public int KeysAt;
    }

    private static bool TryOptions(ref CommandContext call, Session session, ServingModule serving, out Options options)
    {
        options = default;
        serving.Dispatcher.HideAfter("AUTH"u8, 1, call.Arguments);
        serving.Dispatcher.HideAfter("AUTH2"u8, 2, call.Arguments);
        for (int i = 6; i < call.Count; i++)
        {
            int more = call.Count - 1 - i;
            if (call.IsKeyword(i, "COPY"u8)) options.Copies = true;
            else if (call.IsKeyword(i, "REPLACE"u8)) options.Replaces = true;
            else if (call.IsKeyword(i, "AUTH"u8) && more >= 1)
            {
                (options.User, options.Password) = (null, call[++i].ToArray());
            }
            else if (call.IsKeyword(i, "AUTH2"u8) && more >= 2)
            {
                (options.User, options.Password) = (call[i + 1].ToArray(), call[i + 2].ToArray());
                i += 2;
            }
            else if (call.IsKeyword(i, "KEYS"u8))
            {
                options.KeysAt = i + 1;
                return true;
            }
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }
        }

        return true;
    }

    // As Redis: a port that is none is found out when nobody can be reached there.
    private static int PortOf(ReadOnlySpan<byte> text) =>
        NumberText.TryInt64(text, out long port) && port is > 0 and <= ushort.MaxValue ? (int)port : 0;
}
