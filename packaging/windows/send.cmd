@echo off
if "%~1"=="" echo Drop music files or a folder onto send.cmd to play them. & pause & exit /b 2
"%~dp0lanradio.exe" send %*
if errorlevel 1 pause
