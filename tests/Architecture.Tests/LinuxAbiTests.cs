using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Runtime.InteropServices;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>
/// Our constants and layouts against the C headers of each architecture. Both have the same sizes of integers and pointers, so the compiler
/// of this machine can judge the other's headers.
/// </summary>
public sealed class LinuxAbiTests
{
    internal const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private const string Headers = "dirent errno fcntl glob grp linux/mman malloc netinet/in netinet/tcp poll sched signal spawn stddef "
        + "stdio sys/epoll sys/eventfd sys/file sys/ioctl sys/mman sys/resource sys/socket sys/stat sys/syscall "
        + "sys/wait termios time unistd";

    // For each type, all its constants and what they are in C.
    private static readonly Dictionary<string, string> Constants = new()
    {
        ["Host.Native.LibC"] = """
            FamilyUnix=AF_UNIX FamilyIPv4=AF_INET FamilyIPv6=AF_INET6 SocketStream=SOCK_STREAM SocketNonBlocking=SOCK_NONBLOCK
            SocketCloseOnExec=SOCK_CLOEXEC LevelSocket=SOL_SOCKET LevelTcp=IPPROTO_TCP LevelIPv6=IPPROTO_IPV6
            OptionReuseAddress=SO_REUSEADDR OptionError=SO_ERROR OptionSendBuffer=SO_SNDBUF OptionKeepAlive=SO_KEEPALIVE
            OptionReusePort=SO_REUSEPORT
            TcpNoDelay=TCP_NODELAY TcpKeepIdle=TCP_KEEPIDLE TcpKeepInterval=TCP_KEEPINTVL TcpKeepCount=TCP_KEEPCNT
            MessagePeek=MSG_PEEK
            TcpUserTimeout=TCP_USER_TIMEOUT IPv6Only=IPV6_V6ONLY MessageNoSignal=MSG_NOSIGNAL EpollIn=EPOLLIN EpollUrgent=EPOLLPRI
            EpollOut=EPOLLOUT EpollError=EPOLLERR EpollHangUp=EPOLLHUP EpollPeerEnded=EPOLLRDHUP EpollEdge=EPOLLET EpollAdd=EPOLL_CTL_ADD
            EpollDelete=EPOLL_CTL_DEL EpollModify=EPOLL_CTL_MOD EpollCloseOnExec=EPOLL_CLOEXEC EventCloseOnExec=EFD_CLOEXEC
            EventNonBlocking=EFD_NONBLOCK OpenReadOnly=O_RDONLY OpenWriteOnly=O_WRONLY OpenReadWrite=O_RDWR OpenCreate=O_CREAT
            OpenTruncate=O_TRUNC OpenAppend=O_APPEND OpenCloseOnExec=O_CLOEXEC FromStart=SEEK_SET FromEnd=SEEK_END CurrentFolder=AT_FDCWD
            RenameExchange=RENAME_EXCHANGE AllocateKeepsSize=FALLOC_FL_KEEP_SIZE LockExclusive=LOCK_EX LockNonBlocking=LOCK_NB
            LockRelease=LOCK_UN ClockRealtime=CLOCK_REALTIME ClockMonotonic=CLOCK_MONOTONIC ClockThreadCpu=CLOCK_THREAD_CPUTIME_ID
            ResourceOpenFiles=RLIMIT_NOFILE UsageOfProcess=RUSAGE_SELF UsageOfThread=RUSAGE_THREAD HangUp=SIGHUP Interrupt=SIGINT
            Terminate=SIGTERM DefaultSignalAction=SIG_DFL IgnoreSignal=SIG_IGN LevelIP=IPPROTO_IP
            IPBindAddressNoPort=IP_BIND_ADDRESS_NO_PORT ShutdownOutput=SHUT_WR
            """,
        ["Host.Native.SystemError"] = """
            None=0 NotPermitted=EPERM NotFound=ENOENT Interrupted=EINTR InputOutput=EIO BadDescriptor=EBADF WouldBlock=EAGAIN
            AccessDenied=EACCES Exists=EEXIST NotDirectory=ENOTDIR IsDirectory=EISDIR Invalid=EINVAL SystemFileLimit=ENFILE
            ProcessFileLimit=EMFILE NoSpace=ENOSPC ReadOnly=EROFS BrokenPipe=EPIPE NameTooLong=ENAMETOOLONG NotSupported=EOPNOTSUPP
            FamilyNotSupported=EAFNOSUPPORT AddressInUse=EADDRINUSE AddressNotAvailable=EADDRNOTAVAIL NetworkUnreachable=ENETUNREACH
            ConnectionAborted=ECONNABORTED ConnectionReset=ECONNRESET NotConnected=ENOTCONN TimedOut=ETIMEDOUT
            ConnectionRefused=ECONNREFUSED HostUnreachable=EHOSTUNREACH InProgress=EINPROGRESS QuotaExceeded=EDQUOT
            """,
        ["Host.Native.LinuxFiles"] = """
            NewFileMode=0666 DataFileMode=0644 FolderMode=0755 PieceBytes>0 EntryNameOffset=AT(dirent,d_name) GlobStopsAtErrors=GLOB_ERR
            GlobMarksFolders=GLOB_MARK GlobAborted=GLOB_ABORTED GlobWords>sizeof(glob_t)/8
            """,
        ["Host.Native.LinuxBatchThread"] = "UsualPolicy=SCHED_OTHER BatchPolicy=SCHED_BATCH NiceIncrement>0 MaxNice=PRIO_MAX-1 SliceNs>0",
        ["Host.Process.Daemon"] = """
            CloseOnExec=MFD_CLOEXEC NewSession=POSIX_SPAWN_SETSID WaitNoHang=WNOHANG
            AttributeBytes>sizeof(posix_spawnattr_t)+sizeof(posix_spawn_file_actions_t)
            """,
        ["Core.LinuxMemory"] = """
            ProtectReadWrite=PROT_READ|PROT_WRITE MapPrivateAnonymousNoReserve=MAP_PRIVATE|MAP_ANONYMOUS|MAP_NORESERVE
            AdviseDontNeed=MADV_DONTNEED AdviseHugePage=MADV_HUGEPAGE MayMove=MREMAP_MAYMOVE MallocMapThreshold=M_MMAP_THRESHOLD
            AdvisePopulateWrite=MADV_POPULATE_WRITE AdviseCollapse=MADV_COLLAPSE
            """,
        ["Client.LinuxInput"] = """
            InterruptedCall=EINTR WouldBlock=EAGAIN EventsShift=8*AT(pollfd,revents)
            ForInput=(long)POLLIN<<8*AT(pollfd,events) ForOutput=(long)POLLOUT<<8*AT(pollfd,events)
            """,
        ["Up.LinuxSignals"] = "SigTerm=SIGTERM",
        ["Cli.Terminal"] = """
            TermiosSize=SIZE(termios) InputFlags=AT(termios,c_iflag) OutputFlags=AT(termios,c_oflag) ControlFlags=AT(termios,c_cflag)
            LocalFlags=AT(termios,c_lflag) MinimumBytes=AT(termios,c_cc[VMIN]) WaitTenths=AT(termios,c_cc[VTIME])
            InputProcessing=BRKINT|INPCK|ISTRIP|ICRNL|IXON EightBits=CS8 EchoAndLines=ICANON|ECHO LineProcessing=ISIG|ICANON|ECHO|IEXTEN
            AfterOutput=TCSADRAIN GetWindowSize=TIOCGWINSZ
            """,
    };

    private const string Differences = """
        OpenDirectory=O_DIRECTORY RenameCall=SYS_renameat2 StatusCall=SYS_newfstatat MemoryFileCall=SYS_memfd_create StatusBytes=SIZE(stat)
        StatusModeOffset=AT(stat,st_mode) EpollEventBytes=SIZE(epoll_event) EpollDataOffset=AT(epoll_event,data)
        SetSchedulingCall=SYS_sched_setattr GetSchedulingCall=SYS_sched_getattr FutexCall=SYS_futex
        """;

    // For each struct of LibC, its name in C and the names of its fields.
    private static readonly Dictionary<string, string> Structs = new()
    {
        ["SignalAction"] = "sigaction sa_handler",
        ["Segment"] = "iovec iov_base iov_len",
        ["MessageHeader"] = "msghdr msg_name msg_namelen msg_iov msg_iovlen msg_control msg_controllen msg_flags",
        ["GroupEntry"] = "group gr_name gr_passwd gr_gid gr_mem",
        ["ResourceLimit"] = "rlimit rlim_cur rlim_max",
        ["ResourceUsage"] = "rusage ru_utime.tv_sec ru_utime.tv_usec ru_stime.tv_sec ru_stime.tv_usec ru_maxrss",
        ["TimeSpec"] = "timespec tv_sec tv_nsec",
    };

    [Theory]
    [InlineData("X64", "x86_64", "amd64")]
    [InlineData("Arm64", "aarch64", "arm64")]
    public void Constants_and_layouts_are_those_of_the_C_headers(string architecture, string gnuName, string debianName)
    {
        string headers = $"/usr/{gnuName}-linux-gnu/include";
        bool isOwn = RuntimeInformation.ProcessArchitecture.ToString() == architecture;
        Assert.SkipUnless(File.Exists("/usr/bin/gcc") && (isOwn || Directory.Exists(headers)),
            $"There are no C headers for {debianName} (Debian: apt-get install gcc libc6-dev-{debianName}-cross)");
        string foreign = $"-nostdinc -iwithprefix include -isystem {headers} -U__x86_64__ -U__aarch64__ -D__{gnuName}__";
        object abi = TypeOf("Host.Native.LinuxAbi").GetField(architecture, Any)!.GetValue(null)!;
        IEnumerable<string> facts =
        [
            .. Constants.SelectMany(static type => Facts(type.Value, TypeOf(type.Key).GetFields(Any)
                .Where(static field => field.IsLiteral && field.FieldType != typeof(string))
                .Select(static field => (field.Name, field.GetRawConstantValue()!)))),
            .. Facts(Differences, abi.GetType().GetProperties().Select(property => (property.Name, property.GetValue(abi)!))),
            .. TypeOf("Host.Native.LibC").GetNestedTypes(Any).Where(static type => type.IsValueType).SelectMany(Layout),
        ];
        Assert.Equal("", ErrorsOf(facts, isOwn ? "" : foreign));
    }

    internal static Type TypeOf(string name) =>
        Assembly.Load("Hexad." + name[..name.IndexOf('.')]).GetType("Hexad." + name, throwOnError: true)!;

    private static IEnumerable<string> Facts(string meanings, IEnumerable<(string Name, object Value)> constants) =>
        constants.Select(constant =>
        {
            string? meaning = Array.Find(meanings.Split(' ', '\n'), each => each.Split('=', '>')[0] == constant.Name);
            Assert.True(meaning is not null, $"Add what {constant.Name} is in C to {nameof(LinuxAbiTests)}");
            string relation = meaning[constant.Name.Length] == '=' ? "==" : ">";
            return $"{constant.Value}L {relation} (long)({meaning[(constant.Name.Length + 1)..]})";
        });

    private static IEnumerable<string> Layout(Type type)
    {
        string[] names = Structs[type.Name].Split(' ');
        return type.GetFields(Any).Select((field, i) => $"{Marshal.OffsetOf(type, field.Name)} == AT({names[0]}, {names[i + 1]})")
            .Append($"{Marshal.SizeOf(type)} == SIZE({names[0]})");
    }

    private static string ErrorsOf(IEnumerable<string> facts, string options)
    {
        var start = new ProcessStartInfo("/usr/bin/gcc", $"-fsyntax-only -w -D_GNU_SOURCE {options} -x c -")
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        using Process compiler = Process.Start(start)!;
        compiler.StandardInput.WriteLine(string.Join('\n',
        [
            .. Headers.Split(' ').Select(static header => $"#include <{header}.h>"),
            "#define AT(type, field) offsetof(struct type, field)",
            "#define SIZE(type) sizeof(struct type)",
            .. facts.Select(static fact => $"_Static_assert({fact}, \"{fact}\");"),
        ]));
        compiler.StandardInput.Close();
        return compiler.StandardError.ReadToEnd();
    }
}
